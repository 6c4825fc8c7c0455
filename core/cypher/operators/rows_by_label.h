// RowsByLabel: cuts the input of a search into runs of rows that have the same dynamic label.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {

class RowsByLabel {
 public:
  // `held` is charged for the batch of `input` that the run is taken from.
  txn::AsyncOr<bool> Next(ExecutionContext& context, const Expr& names, Operator& input,
                          MemoryCharge& held, Batch* run);

  // Of the last run. Empty, which stands for all nodes, if the value names no label. The filter
  // behind the search then raises any error.
  const std::string& label() const { return labels_[next_ - 1]; }

 private:
  Batch rows_;
  std::vector<std::string> labels_;
  size_t next_ = 0;
};

}  // namespace graphdb::cypher
