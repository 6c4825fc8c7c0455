// ReduceAccumulator: the steps of one reduce(), which do not copy a list, string or map that grows.
//
// A step first evaluates the operands of the outermost additions, literals and map updates of its
// expression. It then empties the accumulator's variable, and only then combines the operands. The
// old value usually has a sole holder by then, and grows in place. What is put in front of an
// accumulator that nothing else reads is collected, and joined with it in large steps. A list that
// the steps also shorten is kept in a ListWindow.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/expression/list_window.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

class ReduceAccumulator {
 public:
  ReduceAccumulator(const Expr& reduce, Datum initial, Datum* row, EvalContext& context);
  ~ReduceAccumulator() { value_ = Datum(); }
  ReduceAccumulator(const ReduceAccumulator&) = delete;
  ReduceAccumulator& operator=(const ReduceAccumulator&) = delete;

  // The row holds the item.
  absl::Status Step();
  absl::StatusOr<Datum> Finish();

 private:
  enum class Shape : uint8_t { kPrepends, kCuts, kOther };  // of the expression

  absl::Status StepWithoutCopy();
  absl::Status Grow();
  absl::Status Prepend();
  absl::Status JoinFront();

  const Expr& body_;
  const int slot_;
  Datum* const row_;
  EvalContext& context_;
  const size_t building_before_;
  Datum& value_;  // in the row
  std::optional<Shape> shape_;
  std::optional<ListWindow> window_;  // if set, it has the list instead of value_
  DatumList front_;                   // what belongs before value_, the first last
  size_t front_bytes_ = 0;
};

}  // namespace graphdb::cypher
