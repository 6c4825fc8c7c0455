// CALL of a procedure, once for each row.
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/builtin_call.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

class Caller {
 public:
  Caller(ExecutionContext& context, const CallNode& plan) : context_(context), plan_(plan) {
    if (plan.procedure == nullptr) builtin_.emplace(context, *plan.call->builtin);
  }

  // Calls the procedure for a row, which must stay valid until its results have been taken.
  Task<absl::Status> Begin(Datum* row) {
    DatumList arguments;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await ForEachRow(context_, 1, [&](size_t) { return Arguments(row, arguments); }));
    absl::StatusOr<std::vector<DatumList>> results;
    if (builtin_.has_value()) {
      results = co_await builtin_->Call(std::move(arguments));
    } else {
      results = plan_.procedure->Call(arguments);
    }
    if (!results.ok()) co_return WithOffset(results.status(), plan_.call->begin);
    row_ = row;
    results_ = *std::move(results);
    taken_ = 0;
    // A procedure without columns is called for its effect, and the row goes on.
    if (!HasColumns() || (results_.empty() && plan_.call->optional))
      results_.assign(1, DatumList());
    co_return co_await context_.Work(1);
  }

  void TakeAtMost(uint64_t rows) {
    if (builtin_.has_value()) builtin_->TakeAtMost(rows);
  }

  bool has_more() const { return builtin_.has_value() && builtin_->has_more(); }
  // Requires has_more(), and that the results have been taken.
  Task<absl::Status> Resume() {
    absl::StatusOr<std::vector<DatumList>> results = co_await builtin_->More();
    if (!results.ok()) co_return WithOffset(results.status(), plan_.call->begin);
    results_ = *std::move(results);
    taken_ = 0;
    co_return absl::OkStatus();
  }

  bool has_results() const { return taken_ < results_.size(); }
  void TakeResults(Batch* out) {
    while (has_results() && out->rows() < context_.limits().batch_rows) {
      const DatumList& result = results_[taken_++];
      Datum* const made = out->Add(row_);
      for (const CallClause::Yield& yield : plan_.call->yields) {
        made[yield.slot] =
            result.empty() ? Datum() : result[static_cast<size_t>(yield.field_index)];
      }
    }
  }

  // Of the values that the rows of `batch` have been given.
  size_t YieldedBytes(const Batch& batch, size_t first_row) const {
    size_t bytes = (batch.rows() - first_row) * batch.width() * sizeof(Datum);
    for (size_t i = first_row; i < batch.rows(); ++i) {
      for (const CallClause::Yield& yield : plan_.call->yields)
        bytes += batch.row(i)[yield.slot].HeldBytes();
    }
    return bytes;
  }

 private:
  bool HasColumns() const {
    return builtin_.has_value() ? !plan_.call->builtin->signature.result.empty()
                                : !plan_.procedure->results().empty();
  }

  absl::Status Arguments(Datum* row, DatumList& arguments) {
    arguments.clear();
    for (const ExprPtr& expr : plan_.call->arguments) {
      GRAPHDB_ASSIGN_OR_RETURN(arguments.emplace_back(), Evaluate(*expr, row, context_.eval()));
      // A procedure with large arguments begins on a worker.
      const Datum& argument = arguments.back();
      GRAPHDB_RETURN_IF_ERROR(CountComparison(context_.eval(), argument, 1, argument));
    }
    return absl::OkStatus();
  }

  ExecutionContext& context_;
  const CallNode& plan_;
  std::optional<BuiltinCall> builtin_;
  const Datum* row_ = nullptr;
  std::vector<DatumList> results_;
  size_t taken_ = 0;
};

// Fetches in one call the nodes that the arguments of a whole batch need.
Task<absl::Status> FetchForArguments(ExecutionContext& context, const CallClause& call,
                                     Batch& rows) {
  return ForEachRow(context, rows.rows() > 1 ? rows.rows() : 0, [&](size_t i) {
    for (const ExprPtr& expr : call.arguments) {
      // An error comes up again when its row is called.
      absl::Status status = Evaluate(*expr, rows.row(i), context.eval()).status();
      if (IsNeedsFetch(status)) return status;
    }
    return absl::OkStatus();
  });
}

class ReadingCall : public Operator {
 public:
  ReadingCall(ExecutionContext& context, const CallNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        yielded_(context),
        caller_(context, plan) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    yielded_.Clear();
    while (out->rows() < context_.limits().batch_rows) {
      if (caller_.has_results()) {
        const size_t first = out->rows();
        caller_.TakeResults(out);
        // The results of the last call are counted by the caller.
        if (row_ < rows_.rows())
          GRAPHDB_CO_RETURN_IF_ERROR(yielded_.Add(caller_.YieldedBytes(*out, first)));
      } else if (caller_.has_more()) {
        // A LIMIT may be content with the rows that are ready.
        if (!out->empty()) break;
        GRAPHDB_CO_RETURN_IF_ERROR(co_await caller_.Resume());
      } else if (row_ < rows_.rows()) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await caller_.Begin(rows_.row(row_++)));
      } else if (out->empty()) {
        row_ = 0;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
        GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchForArguments(context_, *plan_.call, rows_));
      } else {
        break;
      }
    }
    co_return true;
  }

  void TakeAtMost(uint64_t rows) override { caller_.TakeAtMost(rows); }

 private:
  const CallNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;     // of rows_
  MemoryCharge yielded_;  // of the last batch
  Caller caller_;
  Batch rows_;
  size_t row_ = 0;
};

// Each call sees the writes of the calls before it.
class WritingCall : public EagerOperator {
 public:
  WritingCall(ExecutionContext& context, const CallNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan), charge_(context) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    Caller caller(context_, plan_);
    std::vector<Batch> results;
    for (Batch& batch : batches) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchForArguments(context_, *plan_.call, batch));
      for (size_t i = 0; i < batch.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await caller.Begin(batch.row(i)));
        GRAPHDB_CO_RETURN_IF_ERROR(TakeAll(caller, results));
      }
    }
    batches = std::move(results);
    co_return absl::OkStatus();
  }

 private:
  absl::Status TakeAll(Caller& caller, std::vector<Batch>& results) {
    while (caller.has_results()) {
      if (results.empty() || results.back().rows() >= context_.limits().batch_rows) {
        results.emplace_back(plan_.width);
      }
      const size_t first = results.back().rows();
      caller.TakeResults(&results.back());
      GRAPHDB_RETURN_IF_ERROR(charge_.Add(caller.YieldedBytes(results.back(), first)));
    }
    return absl::OkStatus();
  }

  const CallNode& plan_;
  MemoryCharge charge_;
};

}  // namespace

std::unique_ptr<Operator> CallNode::Open(ExecutionContext& context) const {
  if (procedure == nullptr && call->builtin->writes())
    return std::make_unique<WritingCall>(context, *this);
  return std::make_unique<ReadingCall>(context, *this);
}

std::string CallNode::Describe() const {
  return absl::StrCat(call->optional ? "OptionalCall " : "Call ", call->procedure);
}

}  // namespace graphdb::cypher
