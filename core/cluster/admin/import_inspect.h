// Finds out what a cluster holds, before an import decides on it.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/admin/import_rules.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::admin {

// `replies` has the state of each shard. `file` is the import that is about to begin.
Task<absl::StatusOr<TargetFacts>> InspectTarget(control::JobRef job, v1::CopyState copy,
                                                control::ControlReplies replies,
                                                v1::ImportBegin file);

// What a client must know to prepare a bulk load of rows. It changes nothing.
Task<absl::StatusOr<v1::LoadTarget>> DescribeLoadTarget(control::JobRef job);

}  // namespace graphdb::cluster::admin
