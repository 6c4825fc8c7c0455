#include "sim/explore/pair_seeker.h"

#include <string>

#include "absl/algorithm/container.h"
#include "sim/env/mixing.h"
#include "sim/explore/feature_pairs.h"

namespace graphdb::sim {

uint32_t HashOfPair(absl::string_view pair) { return static_cast<uint32_t>(HashBytes(pair)); }

PairSeeker::PairSeeker(uint64_t first_seed) : next_seed_(first_seed) {
  for (const std::string& pair : CompatiblePairs()) attempts_left_[HashOfPair(pair)] = kAttemptsMax;
}

bool PairSeeker::NoteMet(uint32_t hash) { return attempts_left_.erase(hash) > 0; }

// The loop ends because the rotation gives every compatible pair a turn.
std::optional<uint64_t> PairSeeker::NextSeed() {
  if (absl::c_none_of(attempts_left_, [](const auto& pair) { return pair.second > 0; })) {
    return std::nullopt;
  }
  for (;; ++next_seed_) {
    for (const std::string& pair : PairsPlanned(next_seed_)) {
      const auto unmet = attempts_left_.find(HashOfPair(pair));
      if (unmet == attempts_left_.end() || unmet->second == 0) continue;
      --unmet->second;
      return next_seed_++;
    }
  }
}

}  // namespace graphdb::sim
