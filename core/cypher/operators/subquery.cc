// CALL { }, FOREACH, and reduce() with a pattern inside: an inner plan that runs once per row or
// item.
#include "core/cypher/operators/subquery.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/operators/body_runner.h"
#include "core/cypher/operators/caching_transaction.h"
#include "core/cypher/operators/read_ahead.h"
#include "core/cypher/operators/writer.h"

namespace graphdb::cypher {
namespace {

class ReadingSubquery : public Operator {
 public:
  ReadingSubquery(ExecutionContext& context, const SubqueryNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), held_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->rows() < wanted_) {
      if (!run_.has_value() && row_ == rows_.rows()) {
        if (!out->empty()) break;
        row_ = 0;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
      }
      if (!run_.has_value()) run_.emplace(context_, plan_, rows_.row(row_++));
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool goes_on, co_await run_->AddNext(out));
      if (!goes_on) run_.reset();
    }
    co_return true;
  }

  void TakeAtMost(uint64_t rows) override { wanted_ = std::clamp<uint64_t>(rows, 1, wanted_); }

 private:
  const SubqueryNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;
  uint64_t wanted_ = context_.limits().batch_rows;
  Batch rows_;
  size_t row_ = 0;
  std::optional<SubqueryRun> run_;
};

// Each run sees the writes of the runs before it.
class WritingSubquery : public EagerOperator {
 public:
  WritingSubquery(ExecutionContext& context, const SubqueryNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan), charge_(context) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    std::vector<Batch> results;
    BodyRunner runner(context_, plan_, charge_, &results);
    for (const Batch& batch : batches) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await runner.Run(batch, BodyRunner::Mode::kInTurn));
    }
    batches = std::move(results);
    co_return absl::OkStatus();
  }

 private:
  const SubqueryNode& plan_;
  MemoryCharge charge_;
};

// A list, or null.
txn::AsyncOr<Datum> ListOf(ExecutionContext& context, const Expr& expr, Datum* row) {
  Writer writer(context);
  GRAPHDB_CO_ASSIGN_OR_RETURN(Datum list, co_await writer.Value(expr, row));
  co_return CoerceToList(std::move(list));
}

class Foreach : public EagerOperator {
 public:
  Foreach(ExecutionContext& context, const ForeachNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    for (Batch& batch : batches) {
      Sharing sharing;
      for (size_t i = 0; i < batch.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Loop(batch, i, sharing));
      }
    }
    co_return absl::OkStatus();
  }

 private:
  // The reads that have been made ahead for the next runs of the body.
  struct Sharing {
    std::optional<CachingTransaction> cache;
    size_t runs_left = 0;
  };

  Task<absl::Status> Loop(Batch& batch, size_t i, Sharing& sharing) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum list,
                                co_await ListOf(context_, *plan_.loop->list, batch.row(i)));
    if (list.is_null()) co_return absl::OkStatus();
    MemoryCharge charge(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(list.HeldBytes()));
    for (std::span<const Datum> items = list.list(); !items.empty(); items = items.subspan(1)) {
      if (sharing.runs_left == 0) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Share({&batch, i, batch.rows() - i}, items, sharing));
      }
      --sharing.runs_left;
      Batch one(plan_.body_width);
      Datum* const row = one.Add();
      std::copy_n(batch.row(i), plan_.width, row);
      row[plan_.loop->slot] = items.front();
      GRAPHDB_CO_RETURN_IF_ERROR(co_await PassThrough(context_, plan_, 1, plan_.argument, &one));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Share(OuterRows outer, std::span<const Datum> items, Sharing& sharing) {
    sharing.cache.reset();
    sharing.runs_left = SharingRowsMax();
    const bool has_many = sharing.runs_left > 1 && outer.count + items.size() > 2;
    if (!plan_.numbers_rows || !has_many || !MayShareReads(context_)) co_return absl::OkStatus();
    GRAPHDB_COVER("query.loop_read_ahead");
    sharing.cache.emplace(context_);
    co_return co_await ReadAhead(context_, plan_, outer, items);
  }

  const ForeachNode& plan_;
};

class Reduce : public Operator {
 public:
  Reduce(ExecutionContext& context, const ReduceNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), results_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
    results_.Clear();
    for (size_t i = 0; more && i < out->rows(); ++i) {
      Datum& result = out->row(i)[plan_.reduce->result_slot];
      GRAPHDB_CO_ASSIGN_OR_RETURN(result, co_await Fold(out->row(i)));
      GRAPHDB_CO_RETURN_IF_ERROR(results_.Add(result.HeldBytes()));
    }
    co_return more;
  }

 private:
  txn::AsyncOr<Datum> Fold(Datum* row) {
    const Expr& reduce = *plan_.reduce;
    Writer writer(context_);
    GRAPHDB_CO_ASSIGN_OR_RETURN(Datum sum, co_await writer.Value(*reduce.args[0], row));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum list, co_await ListOf(context_, *reduce.args[1], row));
    if (list.is_null()) co_return list;
    for (const Datum& item : list.list()) {
      MemoryCharge charge(context_);
      GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(list.HeldBytes() + sum.HeldBytes()));
      Batch one(plan_.width);
      one.Add(row)[reduce.slot] = item;
      one.row(0)[reduce.slot2] = std::move(sum);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await PassThrough(context_, plan_, 1, plan_.argument, &one));
      GRAPHDB_CO_ASSIGN_OR_RETURN(sum, co_await writer.Value(*reduce.args[2], one.row(0)));
    }
    co_return sum;
  }

  const ReduceNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge results_;  // of the last batch
};

}  // namespace

SubqueryRun::SubqueryRun(ExecutionContext& context, const SubqueryNode& plan, const Datum* row)
    : context_(context), plan_(plan), outer_(plan.body_width) {
  std::copy_n(row, plan.width, outer_.Add());
  context.eval().outer_rows[plan.query->number] = outer_.row(0);
  context.SetArgument(plan.argument, &outer_);
  inner_ = plan.OpenChild(context, 1);
}

txn::AsyncOr<bool> SubqueryRun::AddNext(Batch* out) {
  Batch rows;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner_->Next(&rows));
  if (!more && !found_ && (plan_.outputs.empty() || plan_.optional)) out->Add(outer_.row(0));
  for (size_t i = 0; more && !plan_.outputs.empty() && i < rows.rows(); ++i) {
    found_ = true;
    Datum* const joined = out->Add(outer_.row(0));
    for (const auto& [column, slot] : plan_.outputs) joined[slot] = rows.row(i)[column];
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(more ? rows.rows() : 1));
  co_return more;
}

std::unique_ptr<Operator> SubqueryNode::Open(ExecutionContext& context) const {
  if (batches != nullptr) return OpenInTransactions(context, *this);
  if (writes) return std::make_unique<WritingSubquery>(context, *this);
  return std::make_unique<ReadingSubquery>(context, *this);
}
std::string SubqueryNode::Describe() const {
  return absl::StrCat(optional ? "Optional" : "", "Subquery",
                      batches != nullptr ? " (in transactions)" : "");
}

std::unique_ptr<Operator> ForeachNode::Open(ExecutionContext& context) const {
  return std::make_unique<Foreach>(context, *this);
}
std::string ForeachNode::Describe() const { return "Foreach"; }

std::unique_ptr<Operator> ReduceNode::Open(ExecutionContext& context) const {
  return std::make_unique<Reduce>(context, *this);
}
std::string ReduceNode::Describe() const { return "ReduceApply"; }

}  // namespace graphdb::cypher
