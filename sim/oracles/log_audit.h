// Checks that a node could restart now. It gives the durable bytes of the node's disk to the
// reader of the Raft log, and compares the result with DurableLog.
//
// A bug in recovery needs a crash soon after a rare write, such as a truncation. The audit finds it
// without that crash.
//
// Deterministic thread only.
#pragma once

#include "sim/check/history.h"
#include "sim/env/sim_disk.h"
#include "sim/oracles/durable_log.h"

namespace graphdb::sim {

// Requires that `disk` is not damaged, and that `expected` is complete.
MaybeViolation AuditLog(NodeId node, const SimDiskState& disk, const DurableLog& expected);

}  // namespace graphdb::sim
