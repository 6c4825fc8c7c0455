#include "core/cluster/statement/query_runner.h"

#include <google/protobuf/io/coded_stream.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/statement/batch_runner.h"
#include "core/cluster/statement/deferred_reads.h"
#include "core/cluster/statement/driving_reads.h"
#include "core/cluster/statement/later_snapshots.h"
#include "core/cluster/statement/memory_queue.h"
#include "core/cluster/statement/notifications.h"
#include "core/cluster/statement/parallel_tasks.h"
#include "core/cluster/statement/result_stream.h"
#include "core/cluster/statement/worker_transaction.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/api/query.h"
#include "core/cypher/value/error.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster {
namespace {

// The parameters of a larger request are converted on a worker.
constexpr Threshold kInlineRequestBytesMax{"inline-request-bytes", 256u << 10};
// A statement moves to a worker after a read that is too large to be answered on the loop.
constexpr size_t kElementsPerStep = 16;
// A contended step sends no rows before its turn, up to this many times the backlog of a client.
constexpr size_t kHeldBacklogs = 16;

v1::ClientResponse QueryError(const absl::Status& status, absl::string_view text) {
  const absl::Status rendered = cypher::RenderError(status, text);
  const std::optional<v1::ErrorReason> reason = cypher::ReasonOf(rendered);
  if (reason.has_value()) {
    v1::ClientResponse response =
        ErrorResponse(rendered.code(), *reason, std::string(rendered.message()));
    const cypher::Error error = cypher::ErrorOf(rendered).value_or(cypher::Error());
    response.mutable_error()->set_error_type(error.type);
    response.mutable_error()->set_error_detail(error.detail);
    return response;
  }
  v1::ClientResponse response;
  response.set_last(true);
  *response.mutable_error() = txn::ToErrorInfo(rendered);
  return response;
}

// Protobuf's default limit of 100 levels is too low for the values that a statement may return:
// each map takes three, and a node adds the nesting of its properties.
bool ParseStoredRows(const std::string& bytes, v1::QueryRows* rows) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  in.SetRecursionLimit(static_cast<int>(3 * cypher::Limits().nesting_depth_max + 200));
  return rows->ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

v1::StatementKind KindOf(bool writes, bool changes_schema, bool has_columns) {
  if (!writes) return v1::STATEMENT_READ;
  if (changes_schema) return v1::STATEMENT_SCHEMA;
  return has_columns ? v1::STATEMENT_READ_WRITE : v1::STATEMENT_WRITE;
}

void SetKinds(const cypher::Plan& plan, v1::ClientResponse* last) {
  if (!plan.explain()) {
    last->set_statement_kind(
        KindOf(plan.is_write(), plan.changes_schema(), !plan.columns().empty()));
    return;
  }
  const cypher::Plan::Explained& explained = plan.explained();
  last->set_statement_kind(v1::STATEMENT_EXPLAIN);
  last->set_explained_kind(
      KindOf(explained.is_write, explained.is_schema_command, !explained.columns.empty()));
}

// No client may repeat such a statement on its own.
v1::ClientResponse PartiallyApplied(v1::ClientResponse response) {
  v1::ErrorInfo* const error = response.mutable_error();
  error->set_code(static_cast<int32_t>(absl::StatusCode::kFailedPrecondition));
  error->set_reason(v1::PARTIALLY_APPLIED);
  error->clear_redirect();
  return response;
}

class DropRows final : public cypher::RowSink {
 public:
  absl::Status OnRow(cypher::DatumList) override { return absl::OkStatus(); }
  bool accounts_for_rows() const override { return true; }
};

class QueryRun {
 public:
  QueryRun(statement::Statement& statement, std::shared_ptr<const cypher::Plan> plan,
           QueryHooks hooks)
      : statement_(statement),
        plan_(std::move(plan)),
        hooks_(std::move(hooks)),
        results_(statement, hooks_.tuning) {}

  txn::AsyncOr<v1::ClientResponse> Run(txn::TransactionManager& manager,
                                       v1::ClientRequest* request);

 private:
  // Whether its reads can be left until the open transaction writes.
  bool MayDefer(const txn::GraphTransaction& transaction) const;
  void Defer();
  static Task<v1::ClientResponse> Repeat(std::unique_ptr<QueryRun> run,
                                         txn::GraphTransaction& transaction);
  Task<absl::Status> TakeParameters(v1::QueryRequest* query);
  // One attempt. Returns what is stored with the commit.
  txn::AsyncOr<std::string> Attempt(txn::GraphTransaction& transaction);
  // Begins again as long as it fails only because other requests hold the memory.
  txn::AsyncOr<std::string> ExecuteInTurn(txn::GraphTransaction& transaction);
  // Both may end on a worker. `choice` is null if the statement cannot use an image.
  txn::AsyncOr<std::string> ChooseAndExecute(txn::GraphTransaction& transaction);
  txn::AsyncOr<std::string> Execute(txn::GraphTransaction& transaction,
                                    statement::ImageChoice* choice);
  Task<absl::Status> RunTasks(std::vector<cypher::ParallelTask*> tasks);
  txn::AsyncOr<txn::RunOutcome> RunStep();
  Task<absl::Status> AttemptStep(txn::GraphTransaction& transaction);
  // `random` is as it was before the step.
  void RecordStep();
  static txn::AsyncOr<std::string> Replay(std::unique_ptr<QueryRun> run,
                                          txn::GraphTransaction& transaction);
  cypher::ExecuteOptions Options();
  size_t LargeRead() const { return kElementsPerStep * hooks_.tuning.inline_read_steps; }
  bool MustSend() const {
    return streams_ && results_.full() &&
           (results_.sent_any() || results_.buffered_bytes() >= held_bytes_max_);
  }
  absl::Status NoticeDiscard();
  Task<absl::Status> Yield();
  Task<absl::Status> Sleep(Duration duration);
  // On a worker whose slice is over, in the middle of an expression. `task` may be null.
  absl::Status GiveWay(cypher::ParallelTask* task);

  statement::Statement& statement_;
  const std::shared_ptr<const cypher::Plan> plan_;
  QueryHooks hooks_;
  const Random first_random_ = hooks_.random;  // with which each execution begins
  statement::ResultStream results_;
  statement::WorkerSpillSpace spill_{statement_};
  cypher::DatumMap parameters_;
  size_t request_bytes_ = 0;  // of the text and the parameters, in an open transaction
  txn::TransactionManager* manager_ = nullptr;  // of its own transaction; set by Run
  bool streams_ = false;
  size_t held_bytes_max_ = 0;  // of the result, before it begins to stream
  bool reads_copy_ = false;    // at a timestamp of the other side of a live migration
  bool discarded_ = false;     // execution was ended early, because the client wants no more rows
  bool plan_as_profile_ = false;
  bool on_system_database_ = false;
  std::optional<statement::BatchRunner> batches_;  // set if the statement runs in batches
  statement::LaterSnapshots snapshots_;
  absl::Status last_error_;  // of the attempt before
};

Task<absl::Status> QueryRun::TakeParameters(v1::QueryRequest* query) {
  if (statement_.memory().bytes() > kInlineRequestBytesMax()) co_await statement_.ToWorker();
  absl::StatusOr<cypher::DatumMap> parameters =
      cypher::ParametersFromProto(query->parameters(), cypher::Limits().nesting_depth_max);
  if (hooks_.open != nullptr) request_bytes_ = query->ByteSizeLong();
  if (request_bytes_ > statement::kFingerprintBytesMax) query->clear_parameters();
  co_await statement_.ToLoop();
  if (hooks_.open != nullptr) hooks_.open->Identify(*query);
  query->clear_parameters();
  if (!parameters.ok()) co_return parameters.status();
  parameters_ = *std::move(parameters);
  co_return absl::OkStatus();
}

absl::Status QueryRun::NoticeDiscard() {
  if (!statement_.discards_rows()) return absl::OkStatus();
  discarded_ = true;
  return absl::CancelledError("the client has discarded the result");
}

// Ends on a worker even with an error, because freeing what the statement holds may take long.
Task<absl::Status> QueryRun::Yield() {
  if (statement_.on_worker() && !MustSend() && !statement_.SliceIsOver()) {
    co_return absl::OkStatus();
  }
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

Task<absl::Status> QueryRun::Sleep(Duration duration) {
  co_await statement_.ToLoop();
  co_await statement_.Pause(duration);
  (void)statement_.Unread();  // notices a client that has gone
  co_return co_await Yield();
}

absl::Status QueryRun::GiveWay(cypher::ParallelTask* task) {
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

cypher::ExecuteOptions QueryRun::Options() {
  cypher::ExecuteOptions options;
  options.random = &hooks_.random;
  options.limits.memory_bytes_max = statement_.options().statement_memory_bytes;
  options.limits.batch_rows = hooks_.tuning.batch_rows;
  options.limits.yield_rows = hooks_.tuning.yield_rows;
  options.limits.task_rows = hooks_.tuning.task_rows;
  // PROFILE also calls it on a worker; reading the monotonic clock changes nothing.
  options.clock = [this] { return manager_->client().Now().nanoseconds(); };
  options.unix_ms = hooks_.unix_ms;
  options.transaction_unix_ms = hooks_.transaction_unix_ms;
  // A worker may read only the monotonic clock.
  options.real_unix_ms = [this] {
    return hooks_.unix_ms + (manager_->client().Now() - hooks_.began).milliseconds();
  };
  options.csv_files = hooks_.csv_files;
  options.plan_as_profile = plan_as_profile_;
  options.server = hooks_.server.get();
  options.on_system_database = on_system_database_;
  if (batches_.has_value()) {
    // The rows are sent as they come, and a refusal would leave the work half done.
    if (streams_) options.limits.result_rows_max = UINT64_MAX;
    options.run_transactions = [this](std::vector<cypher::InnerTransaction> batches) {
      return batches_->Run(std::move(batches));
    };
    options.new_snapshot = [this] { return snapshots_.Open(*manager_, statement_, LargeRead()); };
  }
  options.catalog = hooks_.catalog;
  options.spill = &spill_;
  options.sleep = [this](Duration duration) { return Sleep(duration); };
  options.yield = [this] { return Yield(); };
  options.yield_now = [this] { return MustSend() || statement_.SliceIsOver(); };
  options.hold_memory = [this](size_t bytes) {
    return statement_.memory().Hold(statement::Reservation::Part::kOperators, bytes);
  };
  if (statement_.has_workers()) {
    options.run_parallel = [this](std::vector<cypher::ParallelTask*> tasks) {
      return RunTasks(std::move(tasks));
    };
    options.slice_is_over = [workers = statement_.workers()] { return workers->SliceIsOver(); };
    options.interrupt = [this](uint64_t) {
      return statement_.SliceIsOver() ? GiveWay(nullptr) : absl::OkStatus();
    };
    options.interrupt_step = [this](cypher::ParallelTask& task) {
      return statement_.workers()->SliceIsOver() ? GiveWay(&task) : absl::OkStatus();
    };
    options.work_allowance = [this] {
      return statement_.on_worker() ? UINT64_MAX : hooks_.tuning.inline_expression_work;
    };
  }
  return options;
}

Task<absl::Status> QueryRun::RunTasks(std::vector<cypher::ParallelTask*> tasks) {
  co_await statement_.ToLoop();
  co_return co_await statement::RunTasks(statement_, std::move(tasks));
}

bool QueryRun::MayDefer(const txn::GraphTransaction& transaction) const {
  return hooks_.open != nullptr && hooks_.open->deferred().HasRoomFor(request_bytes_) &&
         plan_->covers_other_plans() &&
         (!transaction.has_writes() || GRAPHDB_MUTANT("rule-R3.own-writes"));
}

void QueryRun::Defer() {
  auto read = [plan = plan_, parameters = parameters_, manager = manager_, random = hooks_.random,
               &tuning = hooks_.tuning](statement::Statement& step,
                                        txn::GraphTransaction& transaction) mutable {
    auto run = std::make_unique<QueryRun>(step, plan, QueryHooks{random, tuning, {}, {}});
    run->parameters_ = std::move(parameters);
    run->manager_ = manager;
    return Repeat(std::move(run), transaction);
  };
  hooks_.open->deferred().Add(std::move(read), request_bytes_);
}

Task<v1::ClientResponse> QueryRun::Repeat(std::unique_ptr<QueryRun> run,
                                          txn::GraphTransaction& transaction) {
  statement::Statement& step = run->statement_;
  const auto graph = statement::Adapt(step, transaction, run->LargeRead());
  DropRows rows;
  const absl::Status status =
      (co_await cypher::Execute(run->plan_, run->parameters_, *graph, rows, run->Options()))
          .status();
  co_await step.ToLoop();
  (void)step.memory().Hold(statement::Reservation::Part::kOperators, 0);
  co_return status.ok() ? v1::ClientResponse() : QueryError(status, run->plan_->text());
}

txn::AsyncOr<std::string> QueryRun::ChooseAndExecute(txn::GraphTransaction& transaction) {
  // What is read from an image cannot be validated, and lacks the transaction's own writes.
  const bool defers = transaction.validates_reads();
  if (hooks_.images == nullptr || reads_copy_ || transaction.reads_the_past() ||
      (defers && !MayDefer(transaction))) {
    co_return co_await Execute(transaction, nullptr);
  }
  const Instant deadline = statement_.control()->deadline.value_or(hooks_.images->Now());
  statement::ImageChoice choice(*hooks_.images, hooks_.plan_for_image, *plan_,
                                transaction.start_ts(), deadline);
  const bool began_on_image = co_await choice.Begin();
  absl::StatusOr<std::string> stored = co_await Execute(transaction, &choice);
  co_await statement_.ToLoop();
  if (!began_on_image && choice.image() != nullptr) stored = co_await Execute(transaction, &choice);
  co_await statement_.ToLoop();
  choice.End();
  if (defers && choice.image() != nullptr) Defer();
  co_return stored;
}

txn::AsyncOr<std::string> QueryRun::Execute(txn::GraphTransaction& transaction,
                                            statement::ImageChoice* choice) {
  const bool on_image = choice != nullptr && choice->image() != nullptr;
  statement::AfterReads after_reads;
  if (choice != nullptr && !on_image) {
    after_reads = [this, choice](size_t elements) {
      return choice->AfterReads(elements, !results_.sent_any());
    };
  } else if (batches_.has_value()) {
    after_reads = statement::CountAsProgress(statement_);
  }
  // Reading a block in the files may wait for the disk, which the event loop must not do.
  const bool may_block = on_image && choice->image()->footprint().mapped > 0;
  const auto graph = statement::Adapt(statement_, transaction, may_block ? 0 : LargeRead(), nullptr,
                                      std::move(after_reads));
  const auto schema = statement::Adapt(statement_, hooks_.schema.get());
  const auto transactions = statement::Adapt(statement_, hooks_.transactions.get());
  // Batches draw their sessions from it, and must never get the same one again.
  if (!batches_.has_value()) hooks_.random = first_random_;
  cypher::ExecuteOptions options = Options();
  if (on_image) options.image = choice->image();
  options.schema = schema.get();
  options.transactions = transactions.get();
  statement::Notifications notifications;
  options.notify = [&notifications](cypher::Notification one) {
    notifications.Add(std::move(one));
  };
  results_.Restart(plan_as_profile_ ? plan_->explained().columns : plan_->columns());
  const std::shared_ptr<const cypher::Plan>& plan = on_image ? choice->plan() : plan_;
  statement::ReturnedNodes returned(results_);
  const bool lists_nodes = on_image && transaction.validates_reads() && !plan_->is_repeatable();
  cypher::RowSink& sink = lists_nodes ? static_cast<cypher::RowSink&>(returned) : results_;
  const bool skips_loop =
      !plan_->is_system() && !batches_.has_value() && statement_.is_expected_at_gate();
  if (may_block || skips_loop) {
    co_await statement_.ToWorker();
    GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped_before_job());
  }
  absl::StatusOr<cypher::QuerySummary> summary =
      co_await cypher::Execute(plan, parameters_, *graph, sink, std::move(options));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await returned.ReadFrom(*graph));
  notifications.AppendTo(&results_.tail());  // a read whose rows are discarded has them, too
  GRAPHDB_CO_RETURN_IF_ERROR(summary.status());
  cypher::ToProto(summary->counters, results_.tail().mutable_counters());
  if (choice != nullptr && plan_->profile() && !choice->Remark().empty()) {
    std::string& details = summary->profile.at(0).details;
    absl::StrAppend(&details, details.empty() ? "(" : " (", choice->Remark(), ")");
  }
  for (const cypher::OperatorProfile& step : summary->profile) {
    cypher::ToProto(step, results_.tail().add_profile());
  }
  co_return transaction.has_writes() && hooks_.open == nullptr ? results_.Serialize()
                                                               : std::string();
}

txn::AsyncOr<std::string> QueryRun::ExecuteInTurn(txn::GraphTransaction& transaction) {
  statement::Reservation& memory = statement_.memory();
  while (true) {
    absl::StatusOr<std::string> stored = co_await ChooseAndExecute(transaction);
    co_await statement_.ToLoop();
    memory.ReleaseAhead();
    (void)memory.Hold(statement::Reservation::Part::kOperators, 0);  // it shrinks
    if (!absl::IsUnavailable(stored.status()) || !memory.crowded_out()) co_return stored;
    const bool has_written = plan_->is_write() && transaction.has_writes() &&
                             !GRAPHDB_MUTANT("rule-W4.repeats-no-write");
    if (has_written || results_.sent_any() || plan_->has_inner_transactions() ||
        plan_->is_system() || hooks_.memory_queue == nullptr ||
        GRAPHDB_MUTANT("rule-W4.runs-again")) {
      co_return stored;
    }
    results_.Restart({});
    (void)memory.Hold(statement::Reservation::Part::kResults, 0);
    if (!co_await hooks_.memory_queue->AwaitRoom(statement_)) co_return stored;
  }
}

txn::AsyncOr<std::string> QueryRun::Attempt(txn::GraphTransaction& transaction) {
  GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped());
  if (results_.sent_any()) {
    co_return absl::UnavailableError(
        absl::StrCat("the read failed after a part of its result was sent; run it again (",
                     last_error_.message(), ")"));
  }
  manager_->client().BeginReads(transaction.start_ts(), &statement_.stopped());
  if (batches_.has_value()) hooks_.driving->Keep(transaction.start_ts());
  absl::StatusOr<std::string> stored = co_await ExecuteInTurn(transaction);
  snapshots_.Close(*manager_, statement_);
  if (batches_.has_value()) hooks_.driving->Forget(transaction.start_ts());
  manager_->client().EndReads(transaction.start_ts(), &statement_.stopped());
  last_error_ = stored.status();
  (void)statement_.Unread();  // nothing is committed for a client that has gone
  GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped());
  co_return stored;
}

Task<absl::Status> QueryRun::AttemptStep(txn::GraphTransaction& transaction) {
  co_return (co_await Attempt(transaction)).status();
}

txn::AsyncOr<txn::RunOutcome> QueryRun::RunStep() {
  statement::TransactionSteps& steps = *hooks_.open;
  if (steps.contended()) {
    hooks_.images = nullptr;  // it has to know what it reads
    held_bytes_max_ = kHeldBacklogs * hooks_.tuning.result_backlog_bytes;
  }
  txn::InteractiveStep step;
  step.run = [this](txn::GraphTransaction& transaction) { return AttemptStep(transaction); };
  step.may_repeat = [this] { return !results_.sent_any() && !plan_->is_system(); };
  const absl::Status status = co_await steps.Run(std::move(step));
  GRAPHDB_CO_RETURN_IF_ERROR(discarded_ ? statement_.stopped() : status);
  RecordStep();
  co_return txn::RunOutcome();
}

void QueryRun::RecordStep() {
  statement::TransactionSteps& steps = *hooks_.open;
  const bool repeatable = !discarded_ && !results_.sent_any() && !plan_->is_system() &&
                          !plan_->reads_files() && !plan_->profile() && !plan_->explain() &&
                          !on_system_database_;
  if (!repeatable || !steps.HasRoomFor(request_bytes_ + results_.buffered_bytes())) {
    return steps.ForbidReplay();
  }
  auto again = [plan = plan_, parameters = std::move(parameters_), manager = manager_,
                random = first_random_, &tuning = hooks_.tuning, unix_ms = hooks_.unix_ms,
                began = hooks_.began, transaction_unix_ms = hooks_.transaction_unix_ms,
                catalog = hooks_.catalog,
                &steps](statement::Statement& host, txn::GraphTransaction& transaction) {
    QueryHooks hooks{random, tuning, {}, {}};
    hooks.unix_ms = unix_ms;
    hooks.began = began;
    hooks.transaction_unix_ms = transaction_unix_ms;
    hooks.open = &steps;
    hooks.catalog = catalog;
    auto run = std::make_unique<QueryRun>(host, plan, std::move(hooks));
    run->parameters_ = parameters;
    run->manager_ = manager;
    return Replay(std::move(run), transaction);
  };
  steps.Record(std::move(again), results_.Serialize(), request_bytes_);
}

txn::AsyncOr<std::string> QueryRun::Replay(std::unique_ptr<QueryRun> run,
                                           txn::GraphTransaction& transaction) {
  const absl::Status status = co_await run->AttemptStep(transaction);
  (void)run->statement_.memory().Hold(statement::Reservation::Part::kResults, 0);
  GRAPHDB_CO_RETURN_IF_ERROR(status);
  if (run->results_.buffered_bytes() > statement::kReplayBytesMax()) {
    co_return absl::AbortedError("the result has grown");
  }
  co_return run->results_.Serialize();
}

txn::AsyncOr<v1::ClientResponse> QueryRun::Run(txn::TransactionManager& manager,
                                               v1::ClientRequest* request) {
  manager_ = &manager;
  plan_as_profile_ = plan_->explain() && request->query().plan_as_profile();
  on_system_database_ = request->query().administrative_only();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeParameters(request->mutable_query()));
  txn::RunRequest how = RunRequestOf(*request, statement_);
  if (plan_->has_inner_transactions()) {
    how.read_only = how.once = true;
    how.control = nullptr;  // it is that of the inner transactions
  }
  if (statement_.in_batches()) {
    batches_.emplace(statement_, manager, hooks_.random, LargeRead());
    manager_ = &hooks_.driving->manager();
  }
  reads_copy_ = how.read_at != Timestamp();
  // If a shifted read fails, the primary answers it instead; so it must not have sent anything.
  streams_ = hooks_.open != nullptr || (how.read_only && how.read_at == Timestamp());
  if (!plan_->is_write() && !plan_->is_system() && !plan_->profile()) results_.MarkAsRead();
  const txn::TransactionManager::Body body = [this](txn::GraphTransaction& transaction) {
    return Attempt(transaction);
  };
  txn::AsyncOr<txn::RunOutcome> run = hooks_.open != nullptr ? RunStep() : manager_->Run(how, body);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const txn::RunOutcome outcome, co_await std::move(run));
  (void)statement_.memory().Hold(statement::Reservation::Part::kTransaction, 0);
  if (outcome.duplicate) {
    v1::QueryRows rows;
    if (!ParseStoredRows(outcome.result, &rows)) {
      co_return absl::DataLossError("the stored result of the first attempt cannot be decoded");
    }
    results_.Replace(std::move(rows));
  }
  v1::ClientResponse last;
  last.set_commit_timestamp(outcome.commit_ts.value());
  SetKinds(*plan_, &last);
  GRAPHDB_CO_ASSIGN_OR_RETURN(*last.mutable_rows(), co_await results_.Finish());
  co_return last;
}

}  // namespace

txn::RunRequest RunRequestOf(const v1::ClientRequest& request,
                             const statement::Statement& statement) {
  txn::RunRequest how;
  how.session = request.session();
  how.sequence = request.sequence();
  how.retry = request.retry();
  how.attempt = request.attempt();
  how.issued_unix_s = request.issued_unix_s();
  how.read_only = !statement.may_write();
  how.read_at = Timestamp(request.routing().read_at());
  how.past = txn::PastOf(request);
  how.control = statement.control();
  return how;
}

Task<v1::ClientResponse> RunQuery(txn::TransactionManager& manager, statement::Statement& statement,
                                  PlanOr plan, v1::ClientRequest request, QueryHooks hooks) {
  if (!plan.ok()) co_return QueryError(plan.status(), request.query().text());
  if (request.query().read_only() && (*plan)->is_write()) {
    co_return ErrorResponse(absl::StatusCode::kPermissionDenied, v1::READ_ONLY,
                            "the statement writes, and only reads are allowed here");
  }
  if (request.retry() && (*plan)->has_inner_transactions()) {
    co_return PartiallyApplied(
        ErrorResponse({}, {}, "the answer to this statement was lost, and it cannot be repeated"));
  }
  QueryRun run(statement, *std::move(plan), std::move(hooks));
  absl::StatusOr<v1::ClientResponse> last = co_await run.Run(manager, &request);
  if (last.ok()) co_return *std::move(last);
  v1::ClientResponse error = QueryError(last.status(), request.query().text());
  co_return statement.has_partial_effect() ? PartiallyApplied(std::move(error)) : std::move(error);
}

}  // namespace graphdb::cluster
