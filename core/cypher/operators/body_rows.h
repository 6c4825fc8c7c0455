// BodyRows: the rows of many runs of the body of a subquery or a FOREACH, which pass through its
// operators together.
//
// A *step* is an operator on the way from the body's argument to its result. The planner has given
// the rows of such a body a further slot, their last one. It holds the number of the outer row.
//
// Invariants:
//   1. After each step, the rows are in the order of their numbers.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {

// Consecutive rows of a subquery's input.
struct OuterRows {
  const Datum* row(size_t i) const { return batch->row(first + i); }

  const Batch* batch = nullptr;
  size_t first = 0;
  size_t count = 0;
};

// The leaf of `plan` or its first UnionNode, and then the steps in the order in which they run.
std::vector<const PlanNode*> StepsOf(const PlanNode& plan);

template <typename Node>
const Node* StepAs(const PlanNode& step) {
  return dynamic_cast<const Node*>(&step);
}

// Whether it reads no more of the graph than the records in a row, and treats each row by itself.
bool IsLocalStep(const PlanNode& step);

// Whether the data of a row or a limit may have caused the error, unlike a conflict or an outage.
bool MayDependOnRows(const absl::Status& status);

// How many runs of a body share their reads.
size_t SharingRowsMax();
// What is only done to save time must not take the memory that the statement needs.
inline bool MayShareReads(const ExecutionContext& context) {
  return context.memory_used() <= context.limits().memory_bytes_max / 4;
}

class BodyRows {
 public:
  // Begins with the outer rows, which outlive it. Requires SubqueryNode::numbers_rows.
  BodyRows(ExecutionContext& context, const SubqueryNode& plan, OuterRows outer);
  // Begins without rows. Requires ForeachNode::numbers_rows.
  BodyRows(ExecutionContext& context, const ForeachNode& plan);
  // Begins with `rows`, for an inner plan of the same body.
  BodyRows(const BodyRows& body, Batch rows);

  // Replaces the rows by those that `step` makes of them. It fails with kResourceExhausted if the
  // statement's memory exceeds `memory_bytes_max` meanwhile.
  Task<absl::Status> Pass(const PlanNode& step, size_t memory_bytes_max = SIZE_MAX);

  Batch& rows() { return rows_; }
  size_t NumberOf(size_t i) const {
    return static_cast<size_t>(rows_.row(i)[rows_.width() - 1].integer());
  }
  void SetNumber(size_t i, size_t number) {
    rows_.row(i)[rows_.width() - 1] = Datum::Integer(static_cast<int64_t>(number));
  }

 private:
  void RestoreOuterSlots(const ProjectNode& project, const std::vector<size_t>& numbers);
  void SortByNumber();

  ExecutionContext& context_;
  const Query* const query_;  // null for a FOREACH, which imports nothing
  const OuterRows outer_;
  Batch rows_;
  MemoryCharge charge_;  // of rows_, once they have passed a step
};

}  // namespace graphdb::cypher
