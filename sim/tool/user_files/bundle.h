// Parses an incident bundle (docs/formats/bundle.md) into what a rehearsal needs of it.
//
// Pure function.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/rehearse/plan.h"

namespace graphdb::sim::rehearse {

struct Bundle {
  struct Node {
    std::string name;
    std::string zone;
    std::string config;  // empty if the node did not answer
  };
  std::vector<Node> nodes;
  uint32_t shards = 0;
  std::optional<uint32_t> replication_factor;  // unset if the cluster could not tell
  // The last kTimedFaultsMax. Order and overlaps are kept, but no pause is longer than a few
  // seconds.
  std::vector<Outage> outages;
  size_t outages_left_out = 0;
};

// Errors do not name the file.
absl::StatusOr<Bundle> ParseBundle(const std::string& text);

}  // namespace graphdb::sim::rehearse
