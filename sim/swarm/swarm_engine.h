// What the swarm draws for engines, for reads that come short, and for the sites of
// GRAPHDB_BUGGIFY.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// REQUIRES: the plan is drawn: whoever it damages may have no second damage.
void DrawEngineFaults(uint64_t seed, RunOptions* options);
// The paced log, the write-back table and the leaders' verdicts, which the server always uses, and
// the number of gateway loops.
void DrawApplying(RunOptions* options);
void DrawBuggify(uint64_t seed, RunOptions* options);
// Adjusts the attempts of a commit to the sites that are on.
void FitAttemptsToSites(RunOptions* options);

}  // namespace graphdb::sim
