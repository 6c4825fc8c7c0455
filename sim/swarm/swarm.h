// Swarm: the default profile. Most seeds draw a short run of one to three features (features.h),
// because a run with every fault on makes little progress (Groce et al., 2012).
//
//   RunOptions options = DrawSwarmOptions(seed);
//
// Invariants:
//   1. A function of the seed alone.
//   2. A majority of the nodes is up and connected at times: every crash has its
//      restart, every partition its end, but for what lasts for ever (swarm_forever.h).
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>

#include "sim/scenario/run_options.h"

namespace graphdb::sim {

RunOptions DrawSwarmOptions(uint64_t seed);
// A wide run: a cluster with many workloads and faults.
RunOptions DrawClusterOptions(uint64_t seed);

// For programs that know nothing of statements, ids that the cluster chooses and
// migrations, or have no replicas to do without: the cluster's run without these and
// without faults that last for ever.
RunOptions DrawStoreOptions(uint64_t seed);
// Takes the same out of any run.
void DropStatements(RunOptions* options);

}  // namespace graphdb::sim
