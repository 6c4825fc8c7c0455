// The workload `pace`: in a run without faults, every request must succeed without waiting for a
// timer. Timeouts and retries hide many bugs from the other oracles, such as a missing wake-up, a
// message that is not sent or a needless conflict. Here they show as latency.
//
// Each client writes only its own nodes, so no write conflicts with another one. The reads cover
// the nodes of all clients, so they meet intents. The first seconds are not judged, because the
// cluster is still adding replicas and spreading its leaders.
//
// The limits assume the default latencies of the simulated network and disks, and the default
// sizes of pages. The variant `pace-handover` also allows transfers of leadership, which must
// delay a request by less than an election timeout. A migration delays requests by design, so there
// the workload only adds its load.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "core/env/time.h"
#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakePaceWorkload(uint64_t first_id, bool handovers,
                                           bool has_limits = true);

}  // namespace graphdb::sim
