// A trial of the commands that no workload sends: schema commands that collide, lookup indexes,
// waits for builds, the metadata of transactions, and retries that cannot be repeated.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

// Requires a healthy cluster of the newest version whose load has ended.
void TryCommands(Console& console);

}  // namespace graphdb::sim
