#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {

MaybeViolation TryReplicaParts(Random& rng) {
  constexpr int kRounds = 2;
  constexpr int kKeySetRounds = 6;
  constexpr int kWorkerJobRounds = 6;
  for (int round = 0; round < kRounds; ++round) {
    for (const auto trial : {&TryCommits, &TryImportSteps, &TryMetaEntries, &TryRetries,
                             &TryShortLists, &TryClockSteps, &TrySnapshotTurns}) {
      if (auto violation = trial(rng)) return violation;
    }
  }
  for (int round = 0; round < kKeySetRounds; ++round) {
    if (auto violation = TryKeySets(rng)) return violation;
  }
  for (int round = 0; round < kWorkerJobRounds; ++round) {
    if (auto violation = TryDigestScans(rng)) return violation;
    if (auto violation = TryKeyRuns(rng)) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
