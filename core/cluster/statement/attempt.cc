#include "core/cluster/statement/attempt.h"

#include <google/protobuf/io/coded_stream.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/statement/memory_waits.h"
#include "core/cluster/statement/query_error.h"
#include "core/cypher/api/datum_proto.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster::statement {
namespace {

// txn.visits_max: a statement that can be repeated on the shards lists no more than this.
constexpr Threshold kVisitsMax{"visits", 16'384};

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

class DropRows final : public cypher::RowSink {
 public:
  absl::Status OnRow(cypher::DatumList) override { return absl::OkStatus(); }
  bool accounts_for_rows() const override { return true; }
};

// Makes the reads of a statement that has used an image (rule R3).
Task<v1::ClientResponse> RepeatOnShards(Statement& step, InputsRef inputs,
                                        txn::GraphTransaction& transaction) {
  GRAPHDB_COVER("statement.repeated_on_shards");
  StatementHost host(step, inputs);
  const auto graph = Adapt(step, transaction, host.large_read());
  DropRows rows;
  const absl::Status status = (co_await cypher::Execute(inputs->plan, inputs->parameters, *graph,
                                                        rows, host.BeginExecution()))
                                  .status();
  co_await step.ToLoop();
  (void)host.HoldMemory(0);
  co_return status.ok() ? v1::ClientResponse() : QueryError(status, inputs->plan->text());
}

void AddSummary(cypher::QuerySummary summary, const std::string& remark, v1::QueryRows* tail) {
  cypher::ToProto(summary.counters, tail->mutable_counters());
  if (!remark.empty()) {
    std::string& details = summary.profile.at(0).details;
    absl::StrAppend(&details, details.empty() ? "(" : " (", remark, ")");
  }
  for (const cypher::OperatorProfile& step : summary.profile) {
    cypher::ToProto(step, tail->add_profile());
  }
}

}  // namespace

Attempt::Attempt(StatementHost& host, Means means)
    : host_(host),
      statement_(host.statement()),
      plan_(*host.inputs()->plan),
      means_(std::move(means)) {
  if (!plan_.is_write() && !plan_.is_system() && !plan_.profile()) host_.results().MarkAsRead();
}

txn::AsyncOr<std::string> Attempt::Run(txn::GraphTransaction& transaction) {
  GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped());
  if (host_.results().sent_any()) {
    co_return absl::UnavailableError(
        absl::StrCat("the read failed after a part of its result was sent; run it again (",
                     last_error_.message(), ")"));
  }
  host_.BeginReads(transaction.start_ts());
  absl::StatusOr<std::string> stored = co_await ExecuteWithMemory(transaction);
  host_.EndReads(transaction.start_ts());
  last_error_ = stored.status();
  (void)statement_.Unread();  // nothing is committed for a client that has gone
  GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped());
  co_return stored;
}

// Begins again as long as it fails only because other requests hold the memory.
txn::AsyncOr<std::string> Attempt::ExecuteWithMemory(txn::GraphTransaction& transaction) {
  Reservation& memory = statement_.memory();
  while (true) {
    absl::StatusOr<std::string> stored = co_await ChooseAndExecute(transaction);
    co_await statement_.ToLoop();
    memory.ReleaseAhead();
    (void)memory.Hold(Reservation::Part::kOperators, 0);  // it shrinks
    if (!absl::IsUnavailable(stored.status()) || !memory.crowded_out()) co_return stored;
    const bool has_written =
        plan_.is_write() && transaction.has_writes() && !GRAPHDB_MUTANT("rule-W4.repeats-no-write");
    if (has_written || host_.results().sent_any() || plan_.has_inner_transactions() ||
        plan_.is_system() || !means_.waits_for_memory || GRAPHDB_MUTANT("rule-W4.runs-again")) {
      co_return stored;
    }
    host_.results().Restart({});
    (void)memory.Hold(Reservation::Part::kResults, 0);
    if (!co_await host_.inputs()->services.memory_waits.AwaitRoom(statement_)) co_return stored;
  }
}

// A transaction that validates its reads relies on the visits of the statement. They cannot express
// a scan, so that needs a repetition on the shards.
bool Attempt::MayReadImage(const Images& images, const txn::GraphTransaction& transaction) const {
  if (transaction.reads_the_past()) return false;
  if (!transaction.validates_reads()) return true;
  return images.deferred->HasRoomFor(host_.inputs()->request_bytes) &&
         (MayRepeatOnShards(transaction) || plan_.scanned_nodes() == 0);
}

bool Attempt::MayRepeatOnShards(const txn::GraphTransaction& transaction) const {
  return plan_.covers_other_plans() && !transaction.has_writes();
}

txn::AsyncOr<std::string> Attempt::ChooseAndExecute(txn::GraphTransaction& transaction) {
  if (!means_.images.has_value() || !MayReadImage(*means_.images, transaction)) {
    co_return co_await Execute(transaction, nullptr, nullptr);
  }
  const Images& images = *means_.images;
  const Instant deadline = statement_.control()->deadline.value_or(images.cache.Now());
  const bool validates = transaction.validates_reads();
  const bool may_repeat = MayRepeatOnShards(transaction);
  read_cache::ImageChoice choice(images.cache, images.plan_for_image, plan_, transaction, deadline,
                                 /*may_scan=*/!validates || may_repeat);
  const txn::TransactionLimits& limits = host_.inputs()->services.transactions.limits();
  cypher::Visits visits(may_repeat ? kVisitsMax() : limits.read_keys_max + limits.read_ranges_max,
                        /*drops_repeats=*/!may_repeat);
  cypher::Visits* const noted = validates ? &visits : nullptr;
  const bool began_on_image = co_await choice.Begin();
  absl::StatusOr<std::string> stored = co_await Execute(transaction, &choice, noted);
  co_await statement_.ToLoop();
  if (!began_on_image && choice.image() != nullptr) {
    stored = co_await Execute(transaction, &choice, noted);
  }
  co_await statement_.ToLoop();
  choice.End();
  if (validates && choice.image() != nullptr) {
    const absl::Status status = co_await ValidateLater(transaction, std::move(visits));
    if (!status.ok()) co_return status;
  }
  co_return stored;
}

Task<absl::Status> Attempt::ValidateLater(txn::GraphTransaction& transaction,
                                          cypher::Visits visits) {
  DeferredReads& deferred = *means_.images->deferred;
  if (visits.complete() && transaction.has_writes()) {
    if (GRAPHDB_MUTANT("rule-R3.visits-after-writes")) co_return absl::OkStatus();
    co_return co_await transaction.NoteVisited(std::move(visits).Take());
  }
  if (visits.complete()) {
    deferred.AddVisits(std::move(visits));
  } else if (MayRepeatOnShards(transaction)) {
    auto read = [inputs = host_.inputs()](Statement& step, txn::GraphTransaction& later) {
      return RepeatOnShards(step, inputs, later);
    };
    deferred.Add(std::move(read), host_.inputs()->request_bytes);
  } else {
    co_return absl::ResourceExhaustedError(
        "limit txn.read_keys_max is exceeded; use a read-only transaction, or smaller ones");
  }
  co_return absl::OkStatus();
}

txn::AsyncOr<std::string> Attempt::Execute(txn::GraphTransaction& transaction,
                                           read_cache::ImageChoice* choice,
                                           cypher::Visits* visits) {
  const StatementInputs& inputs = *host_.inputs();
  ResultStream& results = host_.results();
  const bool on_image = choice != nullptr && choice->image() != nullptr;
  AfterReads after_reads = host_.ObserveReads();
  if (choice != nullptr && !on_image) {
    after_reads = [&results, choice](size_t elements) {
      return choice->AfterReads(elements, !results.sent_any());
    };
  }
  // Reading a block in the files may wait for the disk, which the event loop must not do.
  const bool may_block = on_image && choice->image()->footprint().mapped > 0;
  const auto graph = Adapt(statement_, transaction, may_block ? 0 : host_.large_read(), nullptr,
                           std::move(after_reads));
  cypher::ExecuteOptions options = host_.BeginExecution();
  if (on_image) options.image = choice->image();
  if (on_image) options.visits = visits;
  std::unique_ptr<cypher::SchemaCommands> schema;
  std::unique_ptr<cypher::TransactionCommands> transactions;
  if (const Commands* const commands = means_.commands.get()) {
    schema = Adapt(statement_, commands->schema.get());
    transactions = Adapt(statement_, commands->transactions.get());
    options.schema = schema.get();
    options.transactions = transactions.get();
    options.server = &commands->server;
  }
  results.Restart(inputs.plan_as_profile ? plan_.explained().columns : plan_.columns());
  ReturnedNodes returned(results);
  const bool lists_nodes = on_image && visits != nullptr && !plan_.is_repeatable();
  cypher::RowSink& sink = lists_nodes ? static_cast<cypher::RowSink&>(returned) : results;
  if (may_block || (!plan_.is_system() && statement_.is_expected_at_gate())) {
    co_await statement_.ToWorker();
    GRAPHDB_CO_RETURN_IF_ERROR(statement_.stopped_before_job());
  }
  const std::shared_ptr<const cypher::Plan>& plan = on_image ? choice->plan() : inputs.plan;
  absl::StatusOr<cypher::QuerySummary> summary =
      co_await cypher::Execute(plan, inputs.parameters, *graph, sink, std::move(options));
  if (lists_nodes && !visits->complete()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await returned.ReadFrom(*graph));
  }
  // A read whose rows are discarded has them, too.
  host_.notifications().AppendTo(plan_.text(), &results.tail());
  GRAPHDB_CO_RETURN_IF_ERROR(summary.status());
  const bool has_remark = choice != nullptr && plan_.profile();
  AddSummary(*std::move(summary), has_remark ? choice->Remark() : "", &results.tail());
  if (!means_.stores_result || !transaction.has_writes()) co_return std::string();
  const bool is_kept =
      results.EncodedRowBytes() <= inputs.services.transactions.limits().result_bytes_max;
  co_return is_kept ? results.Serialize() : std::string(txn::kResultNotKept);
}

txn::AsyncOr<v1::ClientResponse> Attempt::Answer(txn::RunOutcome outcome) {
  (void)statement_.memory().Hold(Reservation::Part::kTransaction, 0);
  if (outcome.duplicate) {
    if (outcome.result == txn::kResultNotKept) {
      co_return txn::ResultNotKeptResponse(outcome.commit_ts);
    }
    v1::QueryRows rows;
    if (!ParseStoredRows(outcome.result, &rows)) {
      co_return absl::DataLossError("the stored result of the first attempt cannot be decoded");
    }
    host_.results().Replace(std::move(rows));
  }
  v1::ClientResponse last;
  last.set_commit_timestamp(outcome.commit_ts.value());
  SetKinds(plan_, &last);
  GRAPHDB_CO_ASSIGN_OR_RETURN(*last.mutable_rows(), co_await host_.results().Finish());
  co_return last;
}

}  // namespace graphdb::cluster::statement
