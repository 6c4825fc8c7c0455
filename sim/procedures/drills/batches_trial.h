// Statements that run in batches: they outlast the retention of versions, outages and their default
// timeout, and their errors say what is committed (rules J1 to J4).
//
// The truth is what later reads find in the graph.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

// The cluster must be whole.
void TryBatches(Console& console);
// Each batch takes effect once, although an outage hides the outcome of one.
void TryBatchInDoubt(Console& console);

}  // namespace graphdb::sim
