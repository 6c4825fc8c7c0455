// Evaluate: the value of an analyzed expression on one row.
//
// Invariants:
//   1. The row changes only in slots of variables that are local to the
//      expression (comprehensions, quantifiers).
//   2. A status for which IsNeedsFetch holds is not an error: fetch
//      EvalContext::wanted and evaluate again.
//   3. EvalContext::building grows by the new memory that the result keeps.
//   4. Every part of the expression counts as work (CountWork).
//
// Deterministic thread only.
#pragma once

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {

absl::StatusOr<Datum> Evaluate(const Expr& expr, Datum* row, EvalContext& context);
// Of a predicate: null is unknown, a list is true unless it is empty, and anything else
// but a boolean is a TypeError.
absl::StatusOr<Ternary> EvaluatePredicate(const Expr& expr, Datum* row, EvalContext& context);

Ternary CompareWith(Op op, const Datum& left, const Datum& right);
// Whether a node with these labels, which are sorted, passes an expression of kind kHasLabels.
bool PassesLabelTest(const Expr& test, const std::vector<std::string>& labels);
// left op right; IntegerOverflow and type errors as Cypher wants them.
absl::StatusOr<Datum> Arithmetic(Op op, const Datum& left, const Datum& right,
                                 EvalContext& context);
absl::StatusOr<Datum> PropertyOf(const Datum& base, absl::string_view key, EvalContext& context);
// Of a node or relationship, as it is stored; null: it has none of that name.
absl::StatusOr<const graph::Value*> StoredProperty(const Datum& element, absl::string_view key,
                                                   EvalContext& context);

// The operator `^`. As in Java, 1 and -1 to the power of an infinity or of NaN give NaN.
double Power(double base, double exponent);

}  // namespace graphdb::cypher
