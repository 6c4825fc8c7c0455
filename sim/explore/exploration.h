// Exploration: which seeds are tried next, and what their runs have shown.
//
//   Exploration exploration(options);
//   for (Round round = exploration.Next(); !round.empty(); round = exploration.Next()) {
//     ... run them; for each, in order: exploration.Take(FeaturesOf(result));
//   }
//
// Invariants:
//   1. What is tried depends on the options and on the features taken, in their
//      order; not on how many processes ran it or how fast.
//   2. Every seed of the range is tried exactly once.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/explore/feature_lanes.h"
#include "sim/explore/pair_seeker.h"
#include "sim/run/run.h"

namespace graphdb::sim {

struct ExploreOptions {
  uint64_t first_seed = 1;
  uint64_t last_seed = ~uint64_t{0};
  // After this many seeds, every fourth trial is for a pair of features that has not met.
  std::optional<uint64_t> seeks_pairs_after = {};
  // If it is not empty, the seeds with these features come first.
  FeatureWeights aims_at = {};
};

using Features = std::vector<uint32_t>;  // hashes, sorted, each once

// What a run showed, including the `pairs` of features that met in it.
Features FeaturesOf(const RunResult& result, const std::vector<std::string>& pairs = {});

class Exploration {
 public:
  using Round = std::vector<uint64_t>;
  static constexpr size_t kRound = 64;

  explicit Exploration(const ExploreOptions& options);

  // Empty where every seed has been tried.
  Round Next();
  // Gives those that no trial before showed.
  Features Take(const Features& features);

  // The runs that showed a new behavior.
  size_t novel_runs() const { return novel_runs_; }
  size_t features_seen() const { return seen_.size(); }

 private:
  std::optional<uint64_t> SeedForPair(size_t position);

  const ExploreOptions options_;
  PairSeeker pairs_;
  FeatureLanes lanes_;
  uint64_t seeds_of_range_ = 0;  // that have been tried
  std::set<uint32_t> seen_;
  size_t novel_runs_ = 0;
};

}  // namespace graphdb::sim
