// Runs the parallel tasks of a statement on the workers, one time slice after the other.
//
// It is called on the deterministic thread, and ends there.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/env/task.h"

namespace graphdb::cluster::statement {

// As cypher::ExecutionHost::RunTasks.
Task<absl::Status> RunTasks(Statement& statement, std::vector<cypher::ParallelTask*> tasks);

}  // namespace graphdb::cluster::statement
