// EvaluateRemembered: Evaluate for an operand of which only a small part is used, such as the list
// in `x IN n.list` or `keys(m)[i]`. An expensive value that has been computed twice in a row from
// the same inputs is kept until they change, so that a loop around the operand is not quadratic.
//
// Uses only the EvalContext that it is given.
#pragma once

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

absl::StatusOr<Datum> EvaluateRemembered(const Expr& expr, Datum* row, EvalContext& context);

}  // namespace graphdb::cypher
