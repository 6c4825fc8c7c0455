// The swarm's runs of the workload `examples` (docs/simulator/examples.md).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// Whether the run of this seed does nothing but run all examples on a calm cluster.
bool DrawExamplesRun(uint64_t seed, RunOptions* options);
// Adds clients that run a sample of the examples to some runs. Call it after limits and upgrades
// are drawn.
void DrawExampleClients(uint64_t seed, RunOptions* options);

}  // namespace graphdb::sim
