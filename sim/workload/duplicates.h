// The workload `duplicates`: under uniqueness constraints on nodes and on relationships, clients
// take and free a few values. They also *visit* values: one statement of an explicit transaction
// gives an element the value, and a later one deletes that element, so the commit sees no
// duplicate.
//
// The oracle `duplicates` judges txn.check_constraints (rule X5):
//   - With `commit`, no visit is refused.
//   - With `statement`, a visit commits only if the value is free at its commit timestamp, and only
//     if its own elements differ after each statement.
//   - A value is refused only if another transaction may have held it during the request.
//
// What it does not see: constraints that are created or dropped meanwhile.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

std::unique_ptr<Workload> MakeDuplicatesWorkload(uint64_t first_id, bool checks_statements);

}  // namespace graphdb::sim
