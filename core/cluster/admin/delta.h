// Writes a delta: the records of the change logs between a base and a new timestamp (rule C2).
//
// The records are listed shard by shard in log order, so a delta is written and applied in constant
// memory, but is consistent only as a whole. Finding the changes among the old versions instead
// would take a scan of the whole graph.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/control/context.h"
#include "core/snapshot/snapshot_lines.h"

namespace graphdb::cluster::admin {

// `header` describes the new timestamp; the base comes from the job's request.
control::JobResult WriteDelta(control::JobRef job, snapshot::SnapshotHeader header);

// Tells whether the file of timestamp `at`, which has no hold because of `cause`, can be a base.
Task<std::string> WarningWithoutHold(const control::Context& context, Timestamp at,
                                     std::string cause);

}  // namespace graphdb::cluster::admin
