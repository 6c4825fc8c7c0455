// InputAhead: the rows of the clauses before CALL { } IN TRANSACTIONS. A scan has to wait until the
// engine has stored the last batch, so this makes the scans of several batches at once.
//
// Invariant: the caller gets the same rows, and an error that a row causes at the same point, as
// without it.
//
// One thread at a time.
#pragma once

#include <deque>
#include <memory>

#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {

class InputAhead {
 public:
  InputAhead(ExecutionContext& context, const SubqueryNode& plan);

  txn::AsyncOr<bool> Next(Batch* out);

 private:
  Task<absl::Status> Fill();

  ExecutionContext& context_;
  const std::unique_ptr<Operator> input_;
  const bool reads_ahead_;
  std::deque<Batch> ready_;
  MemoryCharge charge_;               // of ready_
  absl::StatusOr<bool> more_ = true;  // what follows ready_
};

}  // namespace graphdb::cypher
