// The swarm's runs in which an operator changes the members.
//
// Pure functions of the seed.
#pragma once

#include <cstdint>

#include "sim/world/run_options.h"

namespace graphdb::sim {

// Called when the faults have been drawn. It also draws how replicas are transferred.
void DrawReshaping(uint64_t seed, RunOptions* options);

}  // namespace graphdb::sim
