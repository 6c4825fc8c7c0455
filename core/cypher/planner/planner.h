// MakePlan: from an analyzed statement to a tree of plan nodes.
//
// Clauses become operators in the order in which they are written. Within a pattern, the start
// points and hops are ordered by estimated cost (cost/pattern.h), and each condition is tested
// as soon as its variables are bound. The passes of optimizer/passes.h then improve the plan.
//
// Pure function; thread-safe.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "core/cypher/api/procedures.h"
#include "core/cypher/binder/semantics.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {

// The plan borrows from `statement`. SyntaxError where hops wait for each other.
absl::StatusOr<PlanPtr> MakePlan(const Statement& statement, const Analysis& analysis,
                                 const PrepareOptions& options);

}  // namespace graphdb::cypher
