#include "core/cluster/statement/batch_runner.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/statement/patient_client.h"
#include "core/cluster/statement/worker_transaction.h"
#include "core/cypher/value/error.h"
#include "core/txn/client/moved.h"

namespace graphdb::cluster::statement {
namespace {

// An error of the language, such as that of a failed download, is the batch's own.
bool IsOutage(const absl::Status& status) {
  return absl::IsUnavailable(status) && !txn::IsMoved(status) &&
         !cypher::ErrorOf(status).has_value();
}

}  // namespace

Task<std::vector<absl::Status>> BatchRunner::Run(std::vector<cypher::InnerTransaction> batches) {
  co_await statement_.ToLoop();
  statement_.NoteProgress();
  // A body that has begun may use the random numbers on a worker.
  std::vector<uint64_t> sessions(batches.size());
  for (uint64_t& session : sessions) session = random_.Next() | 1;
  std::vector<Completion<absl::Status>> ends(batches.size());
  for (size_t i = 0; i < batches.size(); ++i) {
    Spawn(RunOne(std::move(batches[i]), sessions[i]),
          [end = ends[i]](absl::Status status) mutable { end.Resolve(std::move(status)); });
  }
  std::vector<absl::Status> statuses;
  for (Completion<absl::Status>& end : ends) {
    absl::Status status = co_await end;
    statuses.push_back(std::move(status));
  }
  (void)statement_.memory().Hold(Reservation::Part::kTransaction, 0);
  co_return statuses;
}

Task<absl::Status> BatchRunner::RunOne(cypher::InnerTransaction batch, uint64_t session) {
  Running running{std::move(batch)};
  txn::RunRequest how;
  how.session = session;
  how.control = statement_.control();
  absl::Status status;
  for (how.sequence = 1;; ++how.sequence) {  // ends when the statement is stopped
    GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped());
    how.issued_unix_s = static_cast<uint64_t>(statement_.WallUnixMilliseconds() / 1000);
    status = co_await RunAndSettle(&running, how);
    // Only the new primary of a live migration could settle an earlier attempt.
    const bool open = absl::IsUnknown(status) || (running.unsettled && txn::IsMoved(status));
    if (!open) EndDoubt(&running);
    if (!IsOutage(status) || GRAPHDB_MUTANT("rule-J3.batch-waits")) break;
    GRAPHDB_COVER("statement.batch_waits");
    statement_.NoteObstacle(status);
    co_await statement_.Pause(kOutagePause);
  }
  if (status.ok() && !GRAPHDB_MUTANT("rule-J2.counts-commits")) {
    statement_.NoteBatchCommitted(running.batch.rows);
  }
  statement_.NoteProgress();
  co_return statement_.stopped().ok() ? status : statement_.stopped();
}

Task<absl::Status> BatchRunner::RunAndSettle(Running* running, txn::RunRequest how) {
  const txn::TransactionManager::Body attempt = [&](txn::GraphTransaction& transaction) {
    return Attempt(running, transaction);
  };
  absl::Status status = (co_await manager_.Run(how, attempt)).status();
  for (how.retry = true; absl::IsUnknown(status) && statement_.stopped().ok();) {
    running->unsettled = true;
    ++how.attempt;
    statement_.NoteObstacle(status);
    co_await statement_.Pause(kOutagePause);
    status = (co_await manager_.Run(how, attempt)).status();
  }
  co_return status;
}

// An attempt begins only when the earlier ones can no longer commit.
txn::AsyncOr<std::string> BatchRunner::Attempt(Running* running,
                                               txn::GraphTransaction& transaction) {
  EndDoubt(running);
  running->unsettled = false;
  co_await baton_.Take();
  auto graph = Adapt(statement_, transaction, large_read_, &baton_);
  manager_.client().BeginReads(transaction.start_ts(), &statement_.stopped());
  absl::Status status = co_await running->batch.body(*graph);
  co_await statement_.ToLoop();
  manager_.client().EndReads(transaction.start_ts(), &statement_.stopped());
  graph.reset();
  if (status.ok()) {
    (void)statement_.Unread();
    status = statement_.stopped();
  }
  if (status.ok() && transaction.has_writes()) {
    running->in_doubt = true;
    statement_.BeginBatchCommit();
  }
  baton_.Pass();
  GRAPHDB_CO_RETURN_IF_ERROR(status);
  co_return std::string();
}

void BatchRunner::EndDoubt(Running* running) {
  if (std::exchange(running->in_doubt, false)) statement_.EndBatchCommit();
}

}  // namespace graphdb::cluster::statement
