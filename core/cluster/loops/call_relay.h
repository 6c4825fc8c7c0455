// RelayCall: lets a request that has arrived on one loop be answered on another.
//
// Invariants:
//   1. The client gets the responses in their order. Its Reply and Backlog stay on its own loop.
//   2. The relayed Backlog counts the responses that are between the loops. It learns within
//      kWatchPeriod that the client has gone.
#pragma once

#include "core/cluster/api/client_loop.h"
#include "core/cluster/statement/host_loop.h"

namespace graphdb::cluster::loops {

inline constexpr Duration kWatchPeriod = Duration::Milliseconds(50);

// It is called on the loop `from`, which outlives the call, and calls `handler` on the loop `to`.
void RelayCall(const statement::HostLoop& from, env::LoopId to, Reply reply, Backlog backlog,
               ClientLoop::Handler handler);

}  // namespace graphdb::cluster::loops
