// The values of an expression on all rows of a batch.
//
// A statement that has an image of the graph tries the kernels first. Whatever they decline is
// evaluated row by row, which is also the only source of errors.
//
// One thread at a time.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/execution.h"
#include "core/env/task.h"

namespace graphdb::cypher {

// The memory of the values goes on `charge`.
Task<absl::Status> EvaluateColumn(ExecutionContext& context, const Expr& expr, const Columns& rows,
                                  MemoryCharge& charge, Column* values);
// Lists the rows for which the predicate is true.
Task<absl::Status> SelectRows(ExecutionContext& context, const Expr& predicate, const Columns& rows,
                              Picks* passed);

// The values of several expressions, for as long as one batch is worked on.
class ComputedColumns {
 public:
  explicit ComputedColumns(ExecutionContext& context) : context_(context), charge_(context) {}

  // Call it once. `rows` outlives the result.
  Task<absl::Status> Compute(const std::vector<const Expr*>& exprs, const Columns& rows);
  KeyColumns all() const { return columns_; }

 private:
  ExecutionContext& context_;
  MemoryCharge charge_;
  std::vector<Column> made_;
  std::vector<const Column*> columns_;
};

}  // namespace graphdb::cypher
