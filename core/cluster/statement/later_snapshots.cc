#include "core/cluster/statement/later_snapshots.h"

#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/statement/patient_client.h"
#include "core/cluster/statement/worker_transaction.h"

namespace graphdb::cluster::statement {
namespace {

using SnapshotBegun = Completion<absl::StatusOr<txn::GraphTransaction*>>;

txn::AsyncOr<std::string> LendSnapshot(txn::GraphTransaction& transaction, SnapshotBegun begun,
                                       Completion<void> closed) {
  begun.Resolve(&transaction);
  co_await closed;
  co_return std::string();
}

txn::AsyncOr<txn::GraphTransaction*> BeginSnapshot(txn::TransactionManager& manager,
                                                   Completion<void> closed) {
  txn::RunRequest how;
  how.read_only = how.once = true;
  SnapshotBegun begun;
  const txn::TransactionManager::Body body = [begun, closed](txn::GraphTransaction& transaction) {
    return LendSnapshot(transaction, begun, closed);
  };
  Spawn(manager.Run(how, body), [begun](const absl::StatusOr<txn::RunOutcome>& outcome) mutable {
    if (!begun.resolved()) begun.Resolve(outcome.status());
  });
  co_return co_await begun;
}

}  // namespace

txn::AsyncOr<txn::GraphTransaction*> LaterSnapshots::Open(txn::TransactionManager& manager,
                                                          Statement& statement, size_t large_read) {
  co_await statement.ToLoop();
  for (;;) {  // ends when the statement is stopped
    GRAPHDB_CO_RETURN_IF_ERROR(statement.stopped());
    const Completion<void> closed;
    const absl::StatusOr<txn::GraphTransaction*> begun = co_await BeginSnapshot(manager, closed);
    if (begun.ok()) {
      manager.client().BeginReads((*begun)->start_ts(), &statement.stopped());
      opened_.push_back(
          {Adapt(statement, **begun, large_read, nullptr, CountAsProgress(statement)), closed});
      co_return opened_.back().adapted.get();
    }
    if (!absl::IsUnavailable(begun.status())) co_return begun.status();
    statement.NoteObstacle(begun.status());
    co_await statement.Pause(kOutagePause);
  }
}

void LaterSnapshots::Close(txn::TransactionManager& manager, const Statement& statement) {
  for (Opened& one : std::exchange(opened_, {})) {
    manager.client().EndReads(one.adapted->start_ts(), &statement.stopped());
    one.adapted.reset();
    one.closed.Resolve();
  }
}

}  // namespace graphdb::cluster::statement
