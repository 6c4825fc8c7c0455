// FeatureLanes: picks the seeds of a range whose runs have given features. Each feature has a lane
// that walks through the range, and the lanes share the estimated CPU time by their weights. One
// more lane takes any seed and gets a fifth of the time, because a mistake may do harm only in a
// situation that another feature creates.
//
// Invariants:
//   1. The order of the seeds depends only on the arguments of the constructor.
//   2. Every seed of the range is returned exactly once.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/swarm/features.h"

namespace graphdb::sim {

using FeatureWeights = std::map<std::string, uint32_t>;

class FeatureLanes {
 public:
  // Names that the swarm does not know are ignored, because reach.txt may be older than the swarm.
  FeatureLanes(const FeatureWeights& weights, uint64_t first_seed, uint64_t last_seed);

  std::optional<uint64_t> NextSeed();

 private:
  struct Lane {
    const Feature* feature;  // null: any
    uint64_t weight;
    uint64_t next_seed;
    uint64_t spent_ms = 0;
  };

  std::vector<Lane> lanes_;  // those that have not reached the end of the range
  const uint64_t last_seed_;
  std::set<uint64_t> taken_;
};

}  // namespace graphdb::sim
