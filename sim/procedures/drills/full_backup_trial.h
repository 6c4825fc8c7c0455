// A full snapshot of the backup loses the node that writes it, and must be finished all the same
// (rule B10). The truth is what the simulated target contains.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

// The backup must be running, and its target must be free of new faults. Nothing is interrupted
// unless the run's thresholds give a snapshot several parts.
void InterruptAFullSnapshot(Console& console);

}  // namespace graphdb::sim
