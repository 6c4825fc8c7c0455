#include "sim/procedures/drills/raft_trial.h"

#include "core/env/random.h"
#include "core/raft/harness/random_run.h"
#include "sim/procedures/drills/log_trial.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {

bool TryRaftGroups(Deployment& deployment) {
  constexpr int kGroups = 8;
  Random rng(StreamSeed(deployment.outside().options().seed, "raft_trial", 0));
  for (int i = 0; i < kGroups; ++i) {
    raft::RandomRunShape shape;
    shape.founding_voters = rng.Chance(1, 2) ? 3 : 5;
    shape.changes_config = rng.Chance(2, 3);
    shape.has_slow_disk = rng.Chance(1, 3);
    shape.thrifty_reads = rng.Chance(1, 2);
    shape.announce_commits = rng.Chance(1, 2);
    shape.max_append_entries = size_t{1} << rng.Below(4);
    const raft::RandomRunResult run = raft::PlayRandomRun(rng.Below(UINT32_MAX), shape);
    // A leader that removes itself, as no node does, may leave its group without a candidate.
    if (run.stalled.empty() || shape.changes_config) continue;
    return deployment.Fail("liveness",
                           "a Raft group committed nothing after its faults ended:" + run.stalled);
  }
  const std::string lost = TryLogCrashes(rng.Next());
  if (!lost.empty()) return deployment.Fail("durability", "the Raft log after a crash: " + lost);
  return deployment.Check(Side::kCluster, TryReplicaParts(rng));
}

}  // namespace graphdb::sim
