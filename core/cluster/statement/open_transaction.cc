#include "core/cluster/statement/open_transaction.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/client_call.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kIdBytes = 16;
// An id ends with a digit, or on a gateway loop with a byte that is the loop's number above this.
constexpr uint32_t kLoopMark = 128;
static_assert(kLoopMark + env::kGatewayLoopsMax <= UINT8_MAX);
constexpr char kStopped[] = "the transaction has timed out or has been stopped";

v1::ClientResponse ResponseOf(const absl::StatusOr<txn::RunOutcome>& outcome) {
  v1::ClientResponse response;
  response.set_last(true);
  if (outcome.ok()) response.set_commit_timestamp(outcome->commit_ts.value());
  if (!outcome.ok()) *response.mutable_error() = txn::ToErrorInfo(outcome.status());
  return response;
}

txn::AsyncOr<std::string> NeverCommitted(txn::GraphTransaction&) {
  co_return absl::AbortedError("the transaction did not commit; run it again");
}

txn::AsyncOr<std::string> WithoutResult(Task<absl::Status> task) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await std::move(task));
  co_return std::string();
}

}  // namespace

struct OpenTransactions::Open {
  explicit Open(Statement& statement) : holder(statement), work(statement) {}

  Statement& holder;
  std::string id;
  int64_t begun_unix_ms = 0;
  TransactionSteps work;
  uint64_t steps = 0;
  Statement* running_step = nullptr;
  std::optional<absl::Status> end;
  bool rolled_back_by_client = false;
  Completion<void> may_end;  // `end` is set and no step runs
  Completion<v1::ClientResponse> outcome;
};

env::LoopId OpenTransactions::LoopOf(const std::string& id) {
  const uint32_t last = id.empty() ? 0 : static_cast<unsigned char>(id.back());
  return env::LoopId(last > kLoopMark ? last - kLoopMark : 0);
}

Task<v1::ClientResponse> OpenTransactions::Hold(Statement& statement, txn::RunRequest how) {
  if (open_.size() >= kOpenTransactionsMax) {
    co_return ErrorResponse(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                            absl::StrCat("txn.open_max: ", kOpenTransactionsMax,
                                         " transactions are open on this node; try again"));
  }
  const auto open = std::make_shared<Open>(statement);
  open->begun_unix_ms = env_.clock.WallUnixMilliseconds();
  absl::StatusOr<txn::RunOutcome> outcome = co_await RunToEnd(open, std::move(how));
  // The holder was stopped during the commit, and has had its own answer.
  if (absl::IsCancelled(outcome.status())) outcome = absl::AbortedError(kStopped);
  v1::ClientResponse response = ResponseOf(outcome);
  open->outcome.Resolve(response);
  if (open->rolled_back_by_client) response.clear_error();
  co_return response;
}

txn::AsyncOr<txn::RunOutcome> OpenTransactions::RunToEnd(OpenRef open, txn::RunRequest how) {
  if (!how.read_only && how.past == Timestamp()) {
    const txn::TransactionManager::InteractiveBody writes =
        [this, &open](txn::InteractiveTransaction& transaction) {
          open->work.Attach(transaction);
          return AwaitEnd(open);
        };
    how.checks_steps = open->holder.options().checks_statements;
    co_return co_await manager_.RunInteractive(std::move(how), writes);
  }
  how.once = true;
  const txn::TransactionManager::Body reads = [this, &open](txn::GraphTransaction& transaction) {
    open->work.Attach(transaction);
    return WithoutResult(AwaitEnd(open));
  };
  co_return co_await manager_.Run(std::move(how), reads);
}

Task<absl::Status> OpenTransactions::AwaitEnd(OpenRef open) {
  GRAPHDB_CO_RETURN_IF_ERROR(open->holder.stopped());
  open->id = absl::StrCat(env_.random.Secret(kIdBytes), ++begun_);
  if (loop_ != env::kNodeLoop) open->id.push_back(static_cast<char>(kLoopMark + loop_.value()));
  GRAPHDB_CHECK(LoopOf(open->id) == loop_);
  open_.emplace(open->id, open);
  open->holder.OnStop([this, open] { End(open, absl::AbortedError(kStopped)); });
  v1::ClientResponse begun;
  begun.set_transaction_id(open->id);
  open->holder.Send(std::move(begun));
  Completion<void> may_end = open->may_end;
  co_await may_end;
  open->holder.OnStop(nullptr);
  // The caller of End is still on the stack, and may use the holder.
  if (!open->end->ok()) co_await open->holder.Pause(Duration());
  co_return *open->end;
}

void OpenTransactions::End(const OpenRef& open, absl::Status how) {
  if (open->end.has_value()) return;
  open->end = std::move(how);
  open_.erase(open->id);
  if (open->running_step == nullptr) return open->may_end.Resolve();
  open->running_step->StopWithTransaction();
}

absl::StatusOr<OpenTransactions::OpenRef> OpenTransactions::Advance(const v1::TransactionRef& ref) {
  const auto found = open_.find(ref.id());
  if (found == open_.end()) {
    return absl::AbortedError(
        "the transaction is not open on this node: it has ended, failed or timed out");
  }
  OpenRef open = found->second;
  ++open->steps;
  const bool in_order =
      ref.step() == 0 || ref.step() == open->steps || GRAPHDB_MUTANT("rule-T9.steps-in-order");
  if (open->running_step == nullptr && in_order) return open;
  GRAPHDB_COVER("txn.step_out_of_order");
  absl::Status refusal = absl::AbortedError(
      "the transaction was rolled back, because its requests did not arrive one after the other");
  End(open, refusal);
  return refusal;
}

Task<v1::ClientResponse> OpenTransactions::RunStep(Statement& statement, v1::TransactionRef ref,
                                                   uint64_t shape, Step step) {
  const absl::StatusOr<OpenRef> next = Advance(ref);
  if (!next.ok()) co_return ResponseOf(next.status());
  const OpenRef& open = *next;
  if (statement.may_write() && !open->holder.may_write()) {
    End(open, absl::AbortedError("the transaction was rolled back, because a statement failed"));
    co_return ErrorResponse(absl::StatusCode::kPermissionDenied, v1::READ_ONLY,
                            "the statement writes, but its transaction is read-only");
  }
  GRAPHDB_COVER("txn.step");
  // While it runs, the step accounts for the transaction's buffers.
  Reservation& memory = open->holder.memory();
  (void)memory.Hold(Reservation::Part::kTransaction, 0);
  open->running_step = &statement;
  statement.SetHolder(&open->holder);
  v1::ClientResponse response = co_await open->work.Begin(statement, shape);
  if (response.error().code() == 0) response = co_await step(open->work);
  open->work.End();
  open->running_step = nullptr;
  statement.SetHolder(nullptr);
  (void)statement.memory().Hold(Reservation::Part::kTransaction, 0);
  const absl::Status held = memory.Hold(Reservation::Part::kTransaction, open->work.MemoryBytes());
  if (response.error().code() == 0 && !held.ok()) response = ResponseOf(held);
  const bool failed = response.error().code() != 0 || !statement.stopped().ok();
  if (open->end.has_value()) {
    open->may_end.Resolve();
  } else if (failed && !GRAPHDB_MUTANT("rule-T9.failure-ends")) {
    End(open, absl::AbortedError("the transaction was rolled back, because a statement failed"));
  }
  co_return response;
}

Task<v1::ClientResponse> OpenTransactions::Commit(Statement& statement, v1::TransactionRef ref) {
  const absl::StatusOr<OpenRef> next = Advance(ref);
  if (!next.ok()) co_return ResponseOf(next.status());
  const OpenRef& open = *next;
  const bool writes = open->work.transaction().has_writes();
  statement.control()->may_commit = writes;
  End(open, absl::OkStatus());
  Completion<v1::ClientResponse> outcome = open->outcome;
  v1::ClientResponse response = co_await outcome;
  if (!writes) response.set_statement_kind(v1::STATEMENT_READ);
  co_return response;
}

Task<v1::ClientResponse> OpenTransactions::Settle(txn::RunRequest how) {
  if (how.session == 0) {
    co_return ResponseOf(absl::UnknownError(
        "the outcome of a transaction can be learned only if it was begun with a session"));
  }
  GRAPHDB_COVER("txn.commit_settled");
  how.once = true;
  const txn::TransactionManager::Body body = NeverCommitted;
  co_return ResponseOf(co_await manager_.Run(std::move(how), body));
}

std::optional<int64_t> OpenTransactions::BegunUnixMs(const v1::TransactionRef& ref) const {
  const auto found = open_.find(ref.id());
  return found == open_.end() ? std::nullopt : std::optional(found->second->begun_unix_ms);
}

v1::ClientResponse OpenTransactions::Rollback(const v1::TransactionRef& ref) {
  if (const auto found = open_.find(ref.id()); found != open_.end()) {
    const OpenRef open = found->second;
    open->rolled_back_by_client = true;
    End(open, absl::AbortedError("the transaction was rolled back"));
  }
  v1::ClientResponse response;
  response.set_last(true);
  return response;
}

v1::ClientResponse OpenTransactions::Discard(const v1::TransactionRef& ref) {
  if (const auto found = open_.find(ref.id()); found != open_.end()) {
    const Open& open = *found->second;
    // A discard that was delayed must not cut the result of a later step short.
    if (open.running_step != nullptr && ref.step() == open.steps) open.running_step->DiscardRows();
  }
  v1::ClientResponse response;
  response.set_last(true);
  return response;
}

}  // namespace graphdb::cluster::statement
