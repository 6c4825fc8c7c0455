// MakePlan: from an analyzed statement to a tree of plan nodes.
//
// Clauses become operators in the order in which they are written. Within a pattern, the start
// points and hops are ordered by estimated cost (planner_pattern.h), and each condition is tested
// as soon as its variables are bound. The passes of planner_passes.h then improve the plan.
//
// Pure function; thread-safe.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "core/cypher/ast.h"
#include "core/cypher/operators/operator.h"
#include "core/cypher/procedures.h"
#include "core/cypher/semantics.h"

namespace graphdb::cypher {

// The plan borrows from `statement`. SyntaxError where hops wait for each other.
absl::StatusOr<PlanPtr> MakePlan(const Statement& statement, const Analysis& analysis,
                                 const PrepareOptions& options);

}  // namespace graphdb::cypher
