// Swarm: the default profile. Each seed draws its own subset of faults, rates
// and knobs (Groce et al., 2012): a run with every fault on hides the bugs that
// need a long quiet spell before one of them.
//
//   RunOptions options = DrawSwarmOptions(seed);
//
// Invariants:
//   1. A function of the seed alone.
//   2. Each planned fault is drawn from a stream of its own number, so that
//      leaving one out changes no other.
//   3. A majority of the nodes is up and connected at times: every crash has its
//      restart, every partition its end, but for what lasts for ever (swarm_forever.h).
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>

#include "sim/scenario/run_options.h"

namespace graphdb::sim {

RunOptions DrawSwarmOptions(uint64_t seed);
// The same, and where that is a run of another kind, the one of a cluster under faults that
// the seed has beside it.
RunOptions DrawClusterOptions(uint64_t seed);

// For programs that know nothing of statements, ids that the cluster chooses and
// migrations, or have no replicas to do without: the cluster's run without these and
// without faults that last for ever.
RunOptions DrawStoreOptions(uint64_t seed);
// Takes the same out of any run.
void DropStatements(RunOptions* options);

}  // namespace graphdb::sim
