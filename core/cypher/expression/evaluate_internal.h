// What the files that implement Evaluate share.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "core/cypher/expression/evaluate.h"

namespace graphdb::cypher {

// Empties the slot of a local variable at the end of its loop, so that the row does not keep a
// value that is no longer counted.
class LocalVariable {
 public:
  explicit LocalVariable(Datum& slot) : slot_(slot) {}
  ~LocalVariable() { slot_ = Datum(); }
  LocalVariable(const LocalVariable&) = delete;
  LocalVariable& operator=(const LocalVariable&) = delete;
  void Set(Datum value) { slot_ = std::move(value); }

 private:
  Datum& slot_;
};

inline bool IsCase(const Expr& expr) {
  return expr.kind == ExprKind::kCase || expr.kind == ExprKind::kExtendedCase;
}

// Whether the argument numbered `i` of a CASE may give its value.
inline bool IsBranch(const Expr& of_case, size_t i) {
  const size_t first_when = of_case.has_subject ? 1 : 0;
  return (i > first_when && (i - first_when) % 2 == 1) || i + 1 == of_case.args.size();
}

inline bool IsSum(const Expr& expr) {
  return expr.kind == ExprKind::kArithmetic &&
         std::ranges::all_of(expr.ops, [](Op op) { return op == Op::kAdd; });
}

inline bool IsVariableAt(const Expr& expr, int slot) {
  return expr.kind == ExprKind::kVariable && expr.slot == slot;
}

// evaluate.cc
absl::StatusOr<Ternary> TruthOfValue(const Datum& value);
// The place, from 0 to `size`, that the bound of a slice stands for.
absl::StatusOr<int64_t> PlaceOfBound(const Datum& bound, int64_t size);
// The branch of a CASE that gives its value. Null if there is none.
absl::StatusOr<const Expr*> ChooseBranch(const Expr& expr, Datum* row, EvalContext& context);
// Calls a function with evaluated arguments, and counts its result.
absl::StatusOr<Datum> CallAndCount(const FunctionSpec& spec, const Datum* args, size_t count,
                                   EvalContext& context);

// evaluate_loops.cc
absl::StatusOr<Datum> EvaluateListComprehension(const Expr& expr, Datum* row, EvalContext& context);
absl::StatusOr<Datum> EvaluateQuantifier(const Expr& expr, Datum* row, EvalContext& context);
absl::StatusOr<Datum> EvaluateReduce(const Expr& expr, Datum* row, EvalContext& context);

}  // namespace graphdb::cypher
