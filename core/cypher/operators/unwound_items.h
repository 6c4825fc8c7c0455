// UnwoundItems: the items that UNWIND makes of one row. Those of range() are computed one by one,
// so that there may be any number of them.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

class UnwoundItems {
 public:
  // Null unwinds to nothing, and any other value that is not a list to itself. Fails as Evaluate.
  static absl::StatusOr<UnwoundItems> Of(const Expr& expr, Datum* row, EvalContext& context);

  bool empty() const { return empty_; }
  // Requires that it is not empty.
  Datum Take();
  size_t MemoryBytes() const { return list_.HeldBytes(); }

 private:
  static UnwoundItems OfRange(int64_t start, int64_t end, int64_t step);

  Datum list_;  // null for a range
  bool empty_ = true;
  uint64_t at_ = 0;
  uint64_t last_ = 0;  // the position of the last item
  uint64_t start_ = 0;
  uint64_t step_ = 0;
};

}  // namespace graphdb::cypher
