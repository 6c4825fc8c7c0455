// Hands the index entries and counts that a restore has written to the shards of a founder, so
// that they begin with their indexes built (rule M8, core/shard/restored_data.h).
//
// Invariants:
//   1. It reads only the restored rows, and no element of the graph.
//   2. The rows are removed only after the shards have them durably, so a crash lets it run again.
//
// Deterministic thread only.
#pragma once

#include "absl/status/status.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "core/env/task.h"

namespace graphdb::cluster {

// Requires that no group has run yet. Without derived data that fits the restore marker, the shards
// build their own. The caller flushes the engine afterwards. The arguments outlive the task.
Task<absl::Status> AdoptRestoredData(const NodeOptions& options, env::Env& env);

}  // namespace graphdb::cluster
