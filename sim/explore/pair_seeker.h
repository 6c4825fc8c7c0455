// PairSeeker: finds seeds whose runs would bring together two features that have not met yet.
// The rotation of the swarm reaches the pairs of an expensive feature only after many minutes.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

// What stands for a pair, such as "bank+crashes", among the features of a trial.
uint32_t HashOfPair(absl::string_view pair);

class PairSeeker {
 public:
  // A pair is given up after this many runs in which one of its features had no effect.
  static constexpr uint32_t kAttemptsMax = 60;

  explicit PairSeeker(uint64_t first_seed);

  // Returns whether `hash` is that of a pair that had not met.
  bool NoteMet(uint32_t hash);
  // Unset if every pair has met or has been given up.
  std::optional<uint64_t> NextSeed();

 private:
  std::map<uint32_t, uint32_t> attempts_left_;  // by the hash of a pair that has not met
  uint64_t next_seed_;
};

}  // namespace graphdb::sim
