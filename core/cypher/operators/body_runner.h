// BodyRunner: runs the body of a subquery that writes, for many rows and with few reads of the
// graph.
//
// Rows pass through the body together where that cannot be observed (body_effects.h). Otherwise
// their reads are made ahead (read_ahead.h), and the body runs once for each of them.
//
// Both ways are needed. Reading ahead alone would open the operators for each row, and run the
// reading ones twice. Running together alone would leave out common loads, such as two MERGEs of
// one label.
//
// Invariants:
//   1. The results, their order, the writes and the counters are those of one run for each row, in
//      the order of the rows (rule Q3). So is an error, unless failed_together() is true.
//
// One thread at a time.
#pragma once

#include <vector>

#include "core/cypher/operators/body_rows.h"

namespace graphdb::cypher {

class BodyRunner {
 public:
  // kTogether is for a caller that can discard the writes after an error, and run the rows again.
  enum class Mode : uint8_t { kInTurn, kTogether };

  // It adds the rows of the subquery to `results`, and their memory to `charge`.
  BodyRunner(ExecutionContext& context, const SubqueryNode& plan, MemoryCharge& charge,
             std::vector<Batch>* results)
      : context_(context), plan_(plan), charge_(charge), results_(results) {}

  Task<absl::Status> Run(const Batch& rows, Mode mode);
  // Whether the error of Run may differ from the one that kInTurn gives.
  bool failed_together() const { return failed_together_; }

 private:
  Task<absl::Status> RunTogether(OuterRows outer);
  Task<absl::Status> RunInTurn(OuterRows outer);
  absl::Status AddResults(const Batch& rows);

  ExecutionContext& context_;
  const SubqueryNode& plan_;
  MemoryCharge& charge_;
  std::vector<Batch>* const results_;
  bool failed_together_ = false;
};

}  // namespace graphdb::cypher
