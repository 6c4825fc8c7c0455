// The table of a hash join, which is built once for a statement and shared by its parallel tasks.
//
// One thread at a time.
#pragma once

#include "absl/status/status.h"
#include "core/cypher/operators/nodes.h"
#include "core/env/task.h"

namespace graphdb::cypher {

// Adds it to ExecutionContext::join_tables, unless it is there.
Task<absl::Status> BuildJoinTable(ExecutionContext& context, const HashJoinNode& plan);

}  // namespace graphdb::cypher
