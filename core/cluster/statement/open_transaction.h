// OpenTransactions: the transactions of several statements that are open on one loop.
//
// The request that begins one stays running as its holder, so the transaction has that request's
// timeout and memory, appears in SHOW TRANSACTIONS, and is rolled back when its client disappears.
// Each step and the commit are requests of their own.
//
// Writes stay on the gateway until the commit. A crash therefore leaves nothing to clean up, but a
// transaction cannot move to another node.
//
// Invariants:
//   1. At most one step of a transaction runs at a time, and the holder outlives it.
//   2. A transaction commits only if every step has succeeded and, where the client numbers its
//      steps, none is missing.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/cluster/statement/host_loop.h"
#include "core/cluster/statement/statement.h"
#include "core/cluster/statement/transaction_steps.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

inline constexpr size_t kOpenTransactionsMax = 2'000;  // txn.open_max

class OpenTransactions {
 public:
  using Step = absl::AnyInvocable<Task<v1::ClientResponse>(TransactionSteps&)>;

  OpenTransactions(const HostLoop& loop, txn::TransactionManager& manager)
      : env_(loop.env), loop_(loop.id), manager_(manager) {}

  // As LoopOfTransaction.
  static env::LoopId LoopOf(const std::string& id);

  // Each returns the last response of `statement`, which outlives the task.
  Task<v1::ClientResponse> Hold(Statement& statement, txn::RunRequest how);
  // `shape` is as in txn::ContentionHistory.
  Task<v1::ClientResponse> RunStep(Statement& statement, v1::TransactionRef ref, uint64_t shape,
                                   Step step);
  Task<v1::ClientResponse> Commit(Statement& statement, v1::TransactionRef ref);
  // Learns whether the transaction with this session and sequence has committed, and otherwise
  // makes sure that it never will. Any node can do this.
  Task<v1::ClientResponse> Settle(txn::RunRequest how);

  // Succeeds also if the transaction is not open.
  v1::ClientResponse Rollback(const v1::TransactionRef& ref);
  // Ends that step early if it is running and only reads. Always succeeds.
  v1::ClientResponse Discard(const v1::TransactionRef& ref);

  // When it began, by the wall clock. Unset if it is not open.
  std::optional<int64_t> BegunUnixMs(const v1::TransactionRef& ref) const;
  size_t size() const { return open_.size(); }

 private:
  struct Open;
  using OpenRef = std::shared_ptr<Open>;

  txn::AsyncOr<txn::RunOutcome> RunToEnd(OpenRef open, txn::RunRequest how);
  // Returns OK if the transaction is to commit.
  Task<absl::Status> AwaitEnd(OpenRef open);
  // The transaction, if `ref` is its next step. Any other step rolls it back.
  absl::StatusOr<OpenRef> Advance(const v1::TransactionRef& ref);
  // OK commits. Has no effect if the end has already been decided.
  void End(const OpenRef& open, absl::Status how);

  const env::LoopEnv& env_;
  const env::LoopId loop_;
  txn::TransactionManager& manager_;
  std::map<std::string, OpenRef> open_;  // by id
  uint64_t begun_ = 0;
};

}  // namespace graphdb::cluster::statement
