#include "core/cluster/statement/statement_host.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/statement/parallel_tasks.h"

namespace graphdb::cluster::statement {
namespace {

// A statement moves to a worker after a read that is too large to be answered on the loop.
constexpr size_t kElementsPerStep = 16;
constexpr size_t kLargeParameterBytes = 8u << 20;
constexpr size_t kAllowancePerParameterByte = 4;

// The records that a write makes of its parameters are larger than those, and may replace others.
size_t AllowanceFor(const cypher::DatumMap& parameters) {
  size_t bytes = 0;
  for (const auto& [name, value] : parameters) bytes += value.MemoryBytes();
  return bytes > kLargeParameterBytes ? kAllowancePerParameterByte * bytes : 0;
}

}  // namespace

StatementHost::StatementHost(Statement& statement, InputsRef inputs)
    : statement_(statement),
      inputs_(std::move(inputs)),
      client_(inputs_->services.transactions.client()) {}

StatementHost::StatementHost(Statement& statement, InputsRef inputs, txn::ShardClient& client)
    : statement_(statement), inputs_(std::move(inputs)), client_(client) {}

size_t StatementHost::large_read() const { return kElementsPerStep * tuning().inline_read_steps; }

cypher::ExecuteOptions StatementHost::BeginExecution() {
  random_ = inputs_->start.random;
  notifications_ = Notifications();
  cypher::ExecuteOptions options;
  options.host = this;
  options.limits.memory_bytes_max =
      statement_.options().statement_memory_bytes + AllowanceFor(inputs_->parameters);
  options.limits.batch_rows = tuning().batch_rows;
  options.limits.yield_rows = tuning().yield_rows;
  options.limits.task_rows = tuning().task_rows;
  options.spill = &spill_;
  options.random = &random_;
  options.csv_files = inputs_->services.csv_files;
  options.catalog = inputs_->catalog;
  options.unix_ms = inputs_->start.unix_ms;
  options.transaction_unix_ms = inputs_->start.transaction_unix_ms;
  options.plan_as_profile = inputs_->plan_as_profile;
  options.on_system_database = inputs_->on_system_database;
  options.statements_follow = inputs_->statements_follow;
  return options;
}

bool StatementHost::MustSend() const {
  return held_bytes_.has_value() && results_.full() &&
         (results_.sent_any() || results_.buffered_bytes() >= *held_bytes_);
}

absl::Status StatementHost::NoticeDiscard() {
  if (!statement_.discards_rows()) return absl::OkStatus();
  discarded_ = true;
  return absl::CancelledError("the client has discarded the result");
}

// Ends on a worker even with an error, because freeing what the statement holds may take long.
Task<absl::Status> StatementHost::Yield() {
  if (statement_.on_worker() && !WantsYield()) co_return absl::OkStatus();
  co_await statement_.ToLoop();
  if (!statement_.has_workers()) co_await statement_.Pause(Duration());
  absl::Status status = statement_.stopped();
  if (MustSend()) {
    GRAPHDB_COVER("statement.streams");
    status = co_await results_.Flush();
  }
  if (status.ok()) status = NoticeDiscard();
  co_await statement_.ToWorker();
  co_return status.ok() ? statement_.stopped_before_job() : status;
}

Task<absl::Status> StatementHost::Sleep(Duration duration) {
  co_await statement_.ToLoop();
  co_await statement_.Pause(duration);
  (void)statement_.Unread();  // notices a client that has gone
  co_return co_await Yield();
}

absl::Status StatementHost::Interrupt(uint64_t) {
  return statement_.SliceIsOver() ? GiveWay(nullptr) : absl::OkStatus();
}

absl::Status StatementHost::InterruptStep(cypher::ParallelTask& task) {
  return SliceIsOver() ? GiveWay(&task) : absl::OkStatus();
}

absl::Status StatementHost::GiveWay(cypher::ParallelTask* task) {
  GRAPHDB_COVER("statement.paused_in_expression");
  absl::Status status;
  const auto wanted = [&] {
    statement_.NoteHeavy();
    if (!GRAPHDB_MUTANT("rule-W1.expression-sees-stop")) status = statement_.stopped();
    if (status.ok()) status = NoticeDiscard();
    if (status.ok() && task != nullptr) status = task->AfterStep();
    return status.ok();
  };
  const bool goes_on =
      GRAPHDB_MUTANT("rule-W2.expression-gives-way") || statement_.workers()->Pause(wanted);
  return goes_on || !status.ok() ? status : absl::CancelledError("the node is stopping");
}

absl::Status StatementHost::HoldMemory(size_t bytes) {
  return statement_.memory().Hold(Reservation::Part::kOperators, bytes);
}

std::optional<uint64_t> StatementHost::WorkAllowance() {
  if (!statement_.has_workers()) return std::nullopt;
  return statement_.on_worker() ? UINT64_MAX : tuning().inline_expression_work;
}

Task<absl::Status> StatementHost::RunTasks(std::vector<cypher::ParallelTask*> tasks) {
  co_await statement_.ToLoop();
  co_return co_await statement::RunTasks(statement_, std::move(tasks));
}

}  // namespace graphdb::cluster::statement
