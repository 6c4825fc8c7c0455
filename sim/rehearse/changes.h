// The changes that can be rehearsed. Each follows its procedure in docs/operating, and the operator
// repeats a command that a fault has interrupted.
//
// Deterministic thread only.
#pragma once

#include "sim/rehearse/clients.h"
#include "sim/rehearse/site.h"

namespace graphdb::sim::rehearse {

// Performs the case's change, with some load before and after it. Afterwards the cluster serves the
// clients. Returns false if the run has ended.
bool PerformChange(Site& site, Clients& clients);

}  // namespace graphdb::sim::rehearse
