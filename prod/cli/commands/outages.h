// Turns what each node has noticed of its peers into one sequence of outages.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "proto/client.pb.h"

namespace graphdb::cli {

struct MergedOutage {
  std::string node;
  int64_t began_unix_ms = 0;
  int64_t ended_unix_ms = 0;  // kOngoing if it has not ended
  bool restarted = false;
  std::set<std::string> seen_by;
};

inline constexpr int64_t kOngoing = INT64_MAX;

// Oldest first. Overlapping reports about a node are one outage. A node that was itself cut off
// has missed all the others, so its reports of that time are left out.
std::vector<MergedOutage> MergeOutages(const v1::ClusterStatus& status);

}  // namespace graphdb::cli
