// Lowers a random share of core's thresholds, each to a value in its range.
//
// Pure function; thread-safe.
#pragma once

#include "core/env/random.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

void DrawThresholds(Random& random, RunOptions* options);

}  // namespace graphdb::sim
