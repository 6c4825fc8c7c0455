// SubqueryRun: the inner plan of a SubqueryNode, run for one outer row.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {

class SubqueryRun {
 public:
  SubqueryRun(ExecutionContext& context, const SubqueryNode& plan, const Datum* row);
  SubqueryRun(const SubqueryRun&) = delete;
  SubqueryRun& operator=(const SubqueryRun&) = delete;

  // Adds the next rows, if there are any, to `out`. Returns false after the last ones.
  txn::AsyncOr<bool> AddNext(Batch* out);

 private:
  ExecutionContext& context_;
  const SubqueryNode& plan_;
  Batch outer_;
  std::unique_ptr<Operator> inner_;
  bool found_ = false;
};

// The operator of CALL { } IN TRANSACTIONS (in_transactions.cc).
std::unique_ptr<Operator> OpenInTransactions(ExecutionContext& context, const SubqueryNode& plan);

}  // namespace graphdb::cypher
