// The swarm's faults that last for ever: some runs end with a minority of their nodes
// never restarted, cut off, slow or damaged, and the others have to do without them
// (sim/run/liveness.h).
//
// Invariants:
//   1. A function of the seed and what is drawn already; draws of its own.
//   2. The nodes are those of the run's FaultAtlas: with what damages disks they are a
//      minority.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>

#include "core/env/random.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// Of that many runs in a hundred of a cluster under faults. In a few more a sequence of faults
// ends with a node lost (swarm_sequences.cc).
inline constexpr uint64_t kForeverPercent = 26;

void DrawForever(Random& rng, RunOptions* options);

}  // namespace graphdb::sim
