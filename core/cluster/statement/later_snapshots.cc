#include "core/cluster/statement/later_snapshots.h"

#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/statement/worker_transaction.h"

namespace graphdb::cluster::statement {
namespace {

using SnapshotBegun = Completion<absl::StatusOr<txn::GraphTransaction*>>;

txn::AsyncOr<std::string> LendSnapshot(txn::GraphTransaction& transaction, SnapshotBegun begun,
                                       Completion<bool> closed) {
  begun.Resolve(&transaction);
  (void)co_await closed;
  co_return std::string();
}

}  // namespace

txn::AsyncOr<txn::GraphTransaction*> LaterSnapshots::Open(txn::TransactionManager& manager,
                                                          Statement& statement, size_t large_read) {
  co_await statement.ToLoop();
  GRAPHDB_CO_RETURN_IF_ERROR(statement.stopped());
  txn::RunRequest how;
  how.read_only = how.once = true;
  SnapshotBegun begun;
  const Completion<bool> closed;
  const txn::TransactionManager::Body body = [begun, closed](txn::GraphTransaction& transaction) {
    return LendSnapshot(transaction, begun, closed);
  };
  Spawn(manager.Run(how, body), [begun](const absl::StatusOr<txn::RunOutcome>& outcome) mutable {
    if (!begun.resolved()) begun.Resolve(outcome.status());
  });
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::GraphTransaction* const transaction, co_await begun);
  opened_.push_back({Adapt(statement, *transaction, large_read), closed});
  co_return opened_.back().adapted.get();
}

void LaterSnapshots::Close() {
  for (Opened& one : std::exchange(opened_, {})) {
    one.adapted.reset();
    one.closed.Resolve(true);
  }
}

}  // namespace graphdb::cluster::statement
