// LaterSnapshots: the read-only transactions that a statement opens after its own inner
// transactions have committed, in order to read what those wrote.
//
// Invariant: each of them stays open until Close, which must be called before the statement ends.
//
// Used by one statement at a time.
#pragma once

#include <memory>
#include <vector>

#include "core/cluster/statement/statement.h"
#include "core/env/task.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class LaterSnapshots {
 public:
  // May be called on a worker, and ends on the loop. `large_read` is as for Adapt.
  txn::AsyncOr<txn::GraphTransaction*> Open(txn::TransactionManager& manager, Statement& statement,
                                            size_t large_read);
  // On the loop, when no read is under way.
  void Close(txn::TransactionManager& manager, const Statement& statement);

 private:
  struct Opened {
    std::unique_ptr<txn::GraphTransaction> adapted;
    Completion<void> closed;
  };

  std::vector<Opened> opened_;
};

}  // namespace graphdb::cluster::statement
