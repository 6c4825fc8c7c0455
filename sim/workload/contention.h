// The workload `contention`: in a run without faults, clients on all gateways write the same nodes
// without a pause. The first client updates all of them in each statement, and the second does so
// in concurrent inner transactions. The others update one node each, half of the time the same one.
//
// The oracle `starvation` fails if any statement does not commit within a time that allows for one
// turn of every other client (rule T10), or if the counters differ from the acknowledged updates.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakeContentionWorkload(uint64_t first_id);

}  // namespace graphdb::sim
