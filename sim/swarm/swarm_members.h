// The swarm's runs in which an operator changes the members or carries out a drill.
//
// Pure functions of the seed.
#pragma once

#include <cstdint>

#include "core/env/random.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// Called when the faults have been drawn. It also draws how replicas are transferred.
void DrawReshaping(uint64_t seed, RunOptions* options);

// Called after DrawReshaping. Draws crashes during writes of the identity file, long stalls and
// the drill.
void DrawOperations(uint64_t seed, RunOptions* options);

// Draws how replicas are transferred.
void DrawTransfers(Random& rng, NodeKnobs* knobs);
// The features `reshape` and `history`.
void DrawReshaper(Random& rng, RunOptions* options);
void DrawBackup(Random& rng, RunOptions* options);

}  // namespace graphdb::sim
