// What the files that implement Evaluate share.
//
// Uses only the EvalContext that it is given.
#pragma once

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

// evaluate.cc
absl::StatusOr<Ternary> TruthOfValue(const Datum& value);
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
