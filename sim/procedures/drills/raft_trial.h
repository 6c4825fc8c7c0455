// Plays random runs of single Raft groups (core/raft/harness/random_run.h). They have no nodes or
// clients, so they reach many more elections, truncations and config changes than a cluster does.
// Trials of the log on disk (log_trial.h) and of the parts of a replica (sim/replica_trials)
// follow.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// False if the run has ended.
bool TryRaftGroups(Deployment& deployment);

}  // namespace graphdb::sim
