// Consume: gives a consumer, such as an aggregation or a sort, all rows of its input.
//
// If the plan has a split, the rows at that point are divided into consecutive ranges. A task runs
// the operators above the split on one range, with a consumer of its own, and these parts are then
// joined in the order of their ranges.
//
// Invariants:
//   1. The ranges depend on the plan and the rows, and not on the workers. So neither does any
//      result, including the rounding of sums.
//   2. A task has no effect. If one fails for whatever reason, the statement does the work of all
//      of them itself, and so raises the same error as without tasks.
//
// One thread at a time.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/runtime/columns/columns.h"
#include "core/env/task.h"

namespace graphdb::cypher {

class RowConsumer {
 public:
  virtual ~RowConsumer() = default;
  // It may take the values out of `rows`.
  virtual Task<absl::Status> Add(Columns& rows) = 0;
  // The memory that it could save by spilling.
  virtual size_t bytes() const = 0;
  // Once it spills, it takes no more parts.
  virtual bool spills() const = 0;
  // An empty consumer for the rows of one task.
  virtual std::unique_ptr<RowConsumer> NewPart(ExecutionContext& task) const = 0;
  // If not, the consumer gets the rows of this part and of the later ones by Add.
  virtual bool HasRoomFor(const RowConsumer& part) const { return true; }
  // As if the rows of a consumer that NewPart has made were added here.
  virtual Task<absl::Status> Join(RowConsumer& part) = 0;
};

// Joining takes time for each task, so their number grows more slowly than the work.
double TasksForWork(double work, const Limits& limits);

// `input` is the opened child of the plan, or null if the plan has a split.
Task<absl::Status> Consume(ExecutionContext& context, const ConsumerNode& plan,
                           std::unique_ptr<Operator> input, RowConsumer& consumer);

}  // namespace graphdb::cypher
