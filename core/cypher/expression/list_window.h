// ListWindow: the list of a reduce() whose steps add and remove items only at its ends, as those of
// a stack or a queue do. A step takes time in proportion to the items that it adds and removes.
//
// The step may also read the first and last few items. During a step, the accumulator's variable
// therefore holds a short list with the same ends. Between steps it is null.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstdint>
#include <deque>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

class ListWindow {
 public:
  // Whether `body` is such a step for the accumulator in `slot`, and has a slice or tail() of it.
  static bool Suits(const Expr& body, int slot);

  ListWindow(int slot, Datum* row, EvalContext& context)
      : slot_(slot), row_(row), context_(context) {}

  // Adds the items of a list, or any other value as one item.
  absl::Status Add(const Datum& value, bool in_front);
  // Requires Suits. False if the accumulator has become null.
  absl::StatusOr<bool> Step(const Expr& body);
  absl::StatusOr<Datum> Finish();
  size_t bytes() const { return bytes_; }

 private:
  absl::StatusOr<bool> Apply(const Expr& expr);
  absl::StatusOr<bool> ApplySum(const Expr& sum);
  absl::StatusOr<bool> ApplySlice(const Expr& slice);
  absl::Status Keep(int64_t begin, int64_t end);

  const int slot_;
  Datum* const row_;
  EvalContext& context_;
  std::deque<Datum> items_;
  size_t bytes_ = 0;
  int64_t size_before_ = 0;  // the current step
};

}  // namespace graphdb::cypher
