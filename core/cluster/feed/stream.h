// The job behind `changes`: streams whole transactions in commit order (rule B6).
//
// The client's cursor is all the state of a stream, so it can continue on any node.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::feed {

// Named limit "changes.streams_max", for each node.
inline constexpr uint32_t kStreamsMax = 64;

control::JobResult StreamChanges(control::JobRef job);

}  // namespace graphdb::cluster::feed
