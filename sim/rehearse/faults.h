// The faults of a rehearsal. About one begins in each 1.5 s of the load, and each ends by itself.
//
// Deterministic thread only.
#pragma once

#include "sim/rehearse/site.h"

namespace graphdb::sim::rehearse {

// Schedules the faults that the case selects. None begins after Deployment::EndFaults. Returns how
// long the load has to last for them, which is 0 unless they are the outages of a bundle.
Duration ScheduleFaults(Site& site);
// Every second step of the operator meets a fault of its own. The steps count from 1.
void ScheduleFaultInStep(Site& site, uint32_t step);

}  // namespace graphdb::sim::rehearse
