// CALL { } IN TRANSACTIONS. The clauses before it read the statement's snapshot. Each group of
// their rows runs in a transaction and an ExecutionContext of its own, in which the elements of the
// rows are read again. With CONCURRENT, several groups begin together, and the next ones when all
// of them have ended.
#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/batch_conflict.h"
#include "core/cypher/operators/body_runner.h"
#include "core/cypher/operators/input_ahead.h"
#include "core/cypher/operators/rebinder.h"
#include "core/cypher/operators/subquery.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/runtime/inner_host.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

constexpr uint64_t kRowsPerTransactionDefault = 1000;
constexpr int64_t kConcurrencyDefault = 4;
constexpr int64_t kConcurrencyMax = 64;  // query.concurrent_transactions_max

class InTransactionsOperator : public Operator {
 public:
  InTransactionsOperator(ExecutionContext& context, const SubqueryNode& plan)
      : Operator(context), plan_(plan), input_(context, plan), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (group_rows_ == 0) GRAPHDB_CO_RETURN_IF_ERROR(co_await Start());
    while (sent_ == results_.size()) {
      results_.clear();
      sent_ = 0;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await TakeGroups());
      if (groups_.empty()) co_return false;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await RunGroups());
    }
    *out = std::move(results_[sent_++]);
    co_return true;
  }

 private:
  struct Group {
    Batch rows;
    BodyRunner::Mode mode = BodyRunner::Mode::kTogether;
    std::vector<Batch> results = {};  // these four are of the last attempt
    bool failed_together = false;
    Counters counters = {};
    size_t memory_bytes = 0;
  };

  txn::AsyncOr<Datum> ValueOf(const Expr& constant) {
    DatumList scratch(plan_.width);
    Writer writer(context_);
    co_return co_await writer.Value(constant, scratch.data());
  }

  Task<absl::Status> ChooseConcurrency() {
    int64_t count = kConcurrencyDefault;
    if (const Expr* const expr = plan_.batches->concurrency.get()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await ValueOf(*expr));
      if (!value.is_integer() || value.integer() == 0) {
        co_return RuntimeError("ArgumentError", "NumberOutOfRange",
                               "CONCURRENT takes an integer other than 0", expr->begin);
      }
      count = value.integer() > 0 ? value.integer() : count + value.integer();
    }
    concurrency_ = static_cast<size_t>(std::clamp<int64_t>(count, 1, kConcurrencyMax));
    co_return absl::OkStatus();
  }

  Task<absl::Status> Start() {
    if (plan_.batches->concurrent) GRAPHDB_CO_RETURN_IF_ERROR(co_await ChooseConcurrency());
    group_rows_ = kRowsPerTransactionDefault;
    const Expr* const rows = plan_.batches->rows.get();
    if (rows == nullptr) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await ValueOf(*rows));
    if (!value.is_integer() || value.integer() < 1) {
      co_return RuntimeError("ArgumentError", "NumberOutOfRange",
                             "OF ... ROWS takes a positive integer", rows->begin);
    }
    group_rows_ = static_cast<uint64_t>(value.integer());
    co_return absl::OkStatus();
  }

  Task<absl::Status> TakeGroups() {
    groups_.clear();
    charge_.Clear();
    const auto is_full = [this] { return groups_.back().rows.rows() == group_rows_; };
    while (more_ && (groups_.size() < concurrency_ || !is_full())) {
      if (row_ < rows_.rows()) {
        if (groups_.empty() || is_full()) groups_.push_back({Batch(plan_.width)});
        groups_.back().rows.Add(rows_.row(row_++));
        continue;
      }
      row_ = 0;
      GRAPHDB_CO_ASSIGN_OR_RETURN(more_, co_await input_.Next(&rows_));
      if (more_) GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(rows_.MemoryBytes()));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> RunGroups() {
    if (!context_.host().RunsTransactions()) {
      // Libraries look for this code and these phrases, and then use an auto-commit transaction.
      co_return WithNeo4jCode(
          RuntimeError("SemanticError", "InvalidClauseComposition",
                       "CALL { } IN TRANSACTIONS cannot run inside an explicit transaction: it "
                       "runs only in an implicit transaction, and the client tried to execute in "
                       "an explicit transaction",
                       plan_.query->begin),
          "DatabaseError.Transaction.TransactionStartFailed");
    }
    const bool started = !broken_;
    std::vector<absl::Status> statuses(groups_.size());
    if (started) {
      std::vector<InnerTransaction> bodies;
      bodies.reserve(groups_.size());
      for (Group& group : groups_) bodies.push_back(TransactionFor(group));
      statuses = co_await context_.host().RunTransactions(std::move(bodies));
      if (!GRAPHDB_MUTANT("rule-Q3.error-of-first-row")) co_await RepeatFailedInTurn(statuses);
    }
    for (size_t i = 0; i < groups_.size(); ++i) {
      GRAPHDB_CO_RETURN_IF_ERROR(Report(started, statuses[i], groups_[i]));
    }
    // This also ends a statement that has been stopped, whatever ON ERROR says.
    co_return co_await context_.Work(context_.limits().yield_rows);
  }

  InnerTransaction TransactionFor(Group& group) {
    const auto body = [this, &group](txn::GraphTransaction& transaction) {
      return Attempt(transaction, group);
    };
    return {body, group.rows.rows()};
  }

  // Rows that ran together may have met the error of a later row first, or a limit that no single
  // row reaches. Their transaction has committed nothing.
  Task<void> RepeatFailedInTurn(std::vector<absl::Status>& statuses) {
    for (size_t i = 0; i < groups_.size(); ++i) {
      if (!groups_[i].failed_together || !MayDependOnRows(statuses[i])) continue;
      GRAPHDB_COVER("query.batch_repeated_in_turn");
      groups_[i].mode = BodyRunner::Mode::kInTurn;
      std::vector<InnerTransaction> body;
      body.push_back(TransactionFor(groups_[i]));
      const std::vector<absl::Status> repeated =
          co_await context_.host().RunTransactions(std::move(body));
      statuses[i] = repeated.front();
    }
  }

  absl::Status Report(bool started, const absl::Status& status, Group& group) {
    const bool committed = started && status.ok();
    if (committed) context_.counters += group.counters;
    if (!status.ok() && plan_.batches->on_error == InTransactions::OnError::kFail) return status;
    if (!status.ok()) broken_ = plan_.batches->on_error == InTransactions::OnError::kBreak;
    if (!committed) group.results = {std::move(group.rows)};
    const Datum report = Datum::Map(
        {{"started", Datum::Boolean(started)},
         {"committed", Datum::Boolean(committed)},
         {"transactionId", Datum()},
         {"errorMessage", status.ok() ? Datum() : Datum::String(std::string(status.message()))}});
    const int slot = plan_.batches->status_slot;
    for (Batch& batch : group.results) {
      for (size_t i = 0; slot != kNoSlot && i < batch.rows(); ++i) batch.row(i)[slot] = report;
      results_.push_back(std::move(batch));
    }
    return absl::OkStatus();
  }

  void RebindImports(Rebinder& rebinder, Batch& rows) const {
    for (size_t i = 0; i < rows.rows(); ++i) {
      for (const int slot : plan_.query->imports) {
        rows.row(i)[slot] = rebinder.Rebind(rows.row(i)[slot]);
      }
    }
  }

  // Runs again after a conflict.
  Task<absl::Status> Attempt(txn::GraphTransaction& transaction, Group& group) {
    group.failed_together = false;
    ExecuteOptions options = context_.options();
    options.transaction_unix_ms = RealUnixMs(context_.eval());
    const auto total = [this, &group](size_t bytes) {
      group.memory_bytes = bytes;
      size_t all = context_.memory_used();
      for (const Group& one : groups_) all += one.memory_bytes;
      return all;
    };
    InnerHost host(context_.host(), total);
    options.host = &host;
    ExecutionContext inner(transaction, *context_.eval().parameters, true, std::move(options));
    Batch rows = group.rows;
    Rebinder rebinder(inner);
    RebindImports(rebinder, rows);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rebinder.Read());
    if (rebinder.found_elements()) RebindImports(rebinder, rows);
    MemoryCharge charge(inner);
    if (!GRAPHDB_MUTANT("query.batch-forgets-attempt")) group.results.clear();
    BodyRunner runner(inner, plan_, charge, &group.results);
    const absl::Status status = co_await runner.Run(rows, group.mode);
    group.failed_together = runner.failed_together();
    GRAPHDB_CO_RETURN_IF_ERROR(status);
    // The statement's snapshot may be older than the nodes that are returned.
    for (const Batch& batch : group.results) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        for (const auto& [column, slot] : plan_.outputs) inner.WantAll(batch.row(i)[slot]);
      }
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await inner.FetchWanted());
    group.counters = inner.counters;
    if (BatchLosesConflict()) co_return absl::AbortedError("conflict");
    co_return inner.CheckDangling();
  }

  const SubqueryNode& plan_;
  InputAhead input_;
  MemoryCharge charge_;
  uint64_t group_rows_ = 0;
  Batch rows_;
  size_t row_ = 0;
  bool more_ = true;
  size_t concurrency_ = 1;
  std::vector<Group> groups_;
  std::vector<Batch> results_;
  size_t sent_ = 0;
  bool broken_ = false;
};

}  // namespace

std::unique_ptr<Operator> OpenInTransactions(ExecutionContext& context, const SubqueryNode& plan) {
  return std::make_unique<InTransactionsOperator>(context, plan);
}

}  // namespace graphdb::cypher
