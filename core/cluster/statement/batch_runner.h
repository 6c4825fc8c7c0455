// BatchRunner: runs the inner transactions of CALL { } IN TRANSACTIONS and of apoc.periodic, and
// keeps the statement's account of them.
//
// Invariants:
//   1. A batch commits at most once, and is counted as committed or in doubt before it can (J2).
//   2. A batch that has found a shard unavailable runs again until the statement is stopped (J3).
//
// Used by one statement at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cluster/statement/baton.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class BatchRunner {
 public:
  // The arguments outlive it. `large_read` is as for Adapt.
  BatchRunner(Statement& statement, txn::TransactionManager& manager, Random& random,
              size_t large_read)
      : statement_(statement), manager_(manager), random_(random), large_read_(large_read) {}

  // Runs them at the same time. May be called on a worker, and ends on the loop.
  Task<std::vector<absl::Status>> Run(std::vector<cypher::InnerTransaction> batches);

 private:
  struct Running {
    cypher::InnerTransaction batch;
    bool in_doubt = false;
    bool unsettled = false;  // the outcome of its last attempt was unknown
  };

  Task<absl::Status> RunOne(cypher::InnerTransaction batch, uint64_t session);
  // kUnknown only if the statement has been stopped. After a cutover the outcome may stay open too.
  Task<absl::Status> RunAndSettle(Running* running, txn::RunRequest how);
  txn::AsyncOr<std::string> Attempt(Running* running, txn::GraphTransaction& transaction);
  void EndDoubt(Running* running);

  Statement& statement_;
  txn::TransactionManager& manager_;
  Random& random_;
  const size_t large_read_;
  Baton baton_;
};

}  // namespace graphdb::cluster::statement
