// Activity: request rates, latency and elections, from two samples of the nodes' counters.
//
// Thread-safe (value types).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "prod/cli/node_poller.h"

namespace graphdb::cli {

// For the 99th percentile of latency.
inline constexpr double kReadTargetMs = 20;
inline constexpr double kWriteTargetMs = 50;

// The reads or the writes of some period.
struct Operations {
  double per_second = 0;
  uint64_t count = 0;
  std::map<double, uint64_t> by_bound_ms;  // the last bound is infinite

  void Add(const v1::OperationCounts& now, const v1::OperationCounts& before, double seconds);
  // The upper bound of the bucket that holds the 99th percentile; unset without operations.
  std::optional<double> P99Ms() const;
  std::string P99Text() const;
};

// What one node, or all of them, did in some period.
struct Activity {
  std::string name;
  std::string error;
  Operations reads;
  Operations writes;
  uint64_t errors = 0;
  double errors_per_second = 0;
  uint64_t cache_hits = 0;
  uint64_t cache_lookups = 0;
  uint64_t elections = 0;
  uint64_t memory_bytes = 0;

  void Add(const v1::MetricsAnswer& now, const v1::MetricsAnswer& before);
  double HitRate() const {
    return static_cast<double>(cache_hits) / static_cast<double>(cache_lookups);
  }
};

// One entry per node and then the total. For a process that is not in `before`, the period begins
// when it started.
std::vector<Activity> ActivityBetween(const std::map<std::string, v1::OperatorAnswer>& before,
                                      const std::vector<NodeReply>& now);

}  // namespace graphdb::cli
