// Plans inside plans: OPTIONAL MATCH, pattern predicates, exists { }, count { },
// pattern comprehensions; and UNION and CALL.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/compare.h"
#include "core/cypher/error.h"
#include "core/cypher/evaluate.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/subquery.h"
#include "core/cypher/value_size.h"

namespace graphdb::cypher {
namespace {

class Apply : public Operator {
 public:
  Apply(ExecutionContext& context, const ApplyNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    while (true) {
      while (at_ < results_.size()) {
        Batch& ready = results_[at_++];
        if (ready.empty()) continue;
        *out = std::move(ready);
        co_return true;
      }
      results_.clear();
      at_ = 0;
      charge_.Clear();
      if (inner_ == nullptr) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(&outer_));
        if (!more) co_return false;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Run());
    }
  }

 private:
  Task<absl::Status> Run() {
    if (plan_.row_by_row) return RunRows(outer_);
    if (inner_ == nullptr) {
      for (size_t i = 0; i < outer_.rows(); ++i) {
        outer_.row(i)[plan_.row_slot] = Datum::Integer(static_cast<int64_t>(i));
      }
      context_.SetArgument(plan_.argument, &outer_);
      inner_ = plan_.OpenChild(context_, 1);
      counts_.assign(outer_.rows(), 0);
      matched_ = 0;
    }
    return plan_.mode == ApplyNode::Mode::kOptional ? RunOptional() : RunToResults();
  }

  // Takes as many inner rows as fit into the buffer.
  Task<absl::Status> RunOptional() {
    std::vector<Batch> found;
    while (inner_ != nullptr && charge_.bytes() <= context_.buffer_bytes()) {
      Batch batch;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner_->Next(&batch));
      if (!more) {
        inner_.reset();
        break;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(batch.MemoryBytes()));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
      found.push_back(std::move(batch));
    }
    JoinOptional(found);
    co_return absl::OkStatus();
  }

  Task<absl::Status> RunToResults() {
    std::vector<DatumList> lists(outer_.rows());
    Batch batch;
    while (plan_.mode != ApplyNode::Mode::kExists || matched_ < outer_.rows()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner_->Next(&batch));
      if (!more) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Collect(batch, lists));
    }
    inner_.reset();
    for (size_t i = 0; i < outer_.rows(); ++i) {
      Datum& result = outer_.row(i)[plan_.result_slot];
      result = plan_.mode == ApplyNode::Mode::kCollect ? Datum::List(std::move(lists[i]))
                                                       : ResultOf(counts_[i]);
      GRAPHDB_CO_RETURN_IF_ERROR(CheckValue(result, context_.eval()));
    }
    if (plan_.list != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckLists(outer_));
    results_.push_back(std::move(outer_));
    co_return absl::OkStatus();
  }

  Datum ResultOf(int64_t rows) const {
    return plan_.mode == ApplyNode::Mode::kCount ? Datum::Integer(rows) : Datum::Boolean(rows > 0);
  }

  Task<absl::Status> CheckLists(Batch& outer) {
    co_return co_await ForEachRow(context_, outer.rows(), [&](size_t i) -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const Datum list,
                               Evaluate(*plan_.list, outer.row(i), context_.eval()));
      if (list.is_null()) outer.row(i)[plan_.result_slot] = Datum();
      if (list.is_null() || list.is_list()) return absl::OkStatus();
      return RuntimeError("TypeError", "InvalidArgumentType", "expected a list", plan_.list->begin);
    });
  }

  Task<absl::Status> Collect(Batch& batch, std::vector<DatumList>& lists) {
    DatumList items(batch.rows());
    if (plan_.item != nullptr) {
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await ForEachRow(context_, batch.rows(), [&](size_t i) -> absl::Status {
            GRAPHDB_ASSIGN_OR_RETURN(items[i],
                                     Evaluate(*plan_.item, batch.row(i), context_.eval()));
            return charge_.Add(sizeof(Datum) + items[i].MemoryBytes());
          }));
    }
    for (size_t i = 0; i < batch.rows(); ++i) {
      const size_t row = NoteMatch(batch.row(i));
      if (plan_.item != nullptr) lists[row].push_back(std::move(items[i]));
    }
    co_return co_await context_.Work(batch.rows());
  }

  // Returns the number of its outer row.
  size_t NoteMatch(const Datum* inner_row) {
    const auto row = static_cast<size_t>(inner_row[plan_.row_slot].integer());
    if (counts_[row]++ == 0) ++matched_;
    return row;
  }

  // The matches in the order of their outer rows. Once the inner plan has ended, a row without any
  // match stands for itself.
  void JoinOptional(const std::vector<Batch>& found) {
    std::vector<std::vector<const Datum*>> matches(outer_.rows());
    for (const Batch& batch : found) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        matches[NoteMatch(batch.row(i))].push_back(batch.row(i));
      }
    }
    const size_t most = context_.limits().batch_rows;
    for (size_t i = 0; i < outer_.rows(); ++i) {
      if (inner_ == nullptr && counts_[i] == 0) matches[i].push_back(outer_.row(i));
      for (const Datum* row : matches[i]) {
        if (results_.empty() || results_.back().rows() >= most) {
          results_.emplace_back(plan_.width);
        }
        results_.back().Add(row);
      }
    }
  }

  // With projections inside: one run per row, of exists { } until its first row.
  Task<absl::Status> RunRows(Batch& outer) {
    const bool collects = plan_.mode == ApplyNode::Mode::kCollect;
    for (size_t i = 0; i < outer.rows(); ++i) {
      Batch one(outer.width());
      context_.eval().outer_rows[plan_.query->number] = one.Add(outer.row(i));
      context_.SetArgument(plan_.argument, &one);
      const std::unique_ptr<Operator> inner = plan_.OpenChild(context_, 1);
      int64_t rows = 0;
      bool more = true;
      DatumList items;
      while (more && (rows == 0 || plan_.mode != ApplyNode::Mode::kExists)) {
        Batch batch;
        GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await inner->Next(&batch));
        if (more) rows += static_cast<int64_t>(batch.rows());
        for (size_t k = 0; more && collects && k < batch.rows(); ++k) {
          const Datum& item = items.emplace_back(std::move(batch.row(k)[0]));
          GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(sizeof(Datum) + item.MemoryBytes()));
        }
      }
      Datum& result = outer.row(i)[plan_.result_slot];
      result = collects ? Datum::List(std::move(items)) : ResultOf(rows);
      GRAPHDB_CO_RETURN_IF_ERROR(CheckValue(result, context_.eval()));
    }
    results_.push_back(std::move(outer));
    co_return absl::OkStatus();
  }

  const ApplyNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  Batch outer_;
  std::unique_ptr<Operator> inner_;  // while it has further rows for outer_
  std::vector<int64_t> counts_;      // of the inner rows of each outer row
  size_t matched_ = 0;               // outer rows with at least one
  std::vector<Batch> results_;
  size_t at_ = 0;
};

class Union : public Operator {
 public:
  Union(ExecutionContext& context, const UnionNode& plan) : Operator(context), plan_(plan) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    while (child_ < plan_.children.size()) {
      if (current_ == nullptr) current_ = plan_.OpenChild(context_, child_);
      Batch rows;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await current_->Next(&rows));
      if (!more) {
        current_.reset();
        ++child_;
        continue;
      }
      out->Reset(plan_.width);
      for (size_t i = 0; i < rows.rows(); ++i) {
        Datum* to = out->Add();
        std::move(rows.row(i), rows.row(i) + plan_.columns, to);
      }
      co_return true;
    }
    co_return false;
  }

 private:
  const UnionNode& plan_;
  std::unique_ptr<Operator> current_;
  size_t child_ = 0;
};

class Call : public Operator {
 public:
  Call(ExecutionContext& context, const CallNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      Batch rows;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(&rows));
      if (!more) co_return false;
      std::vector<DatumList> arguments(rows.rows());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(
          context_, rows.rows(), [&](size_t i) { return Arguments(rows.row(i), arguments[i]); }));
      for (size_t i = 0; i < rows.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(Emit(rows.row(i), arguments[i], out));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(rows.rows()));
    }
    co_return true;
  }

 private:
  absl::Status Arguments(Datum* row, DatumList& arguments) {
    arguments.clear();
    for (const ExprPtr& expr : plan_.call->arguments) {
      GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*expr, row, context_.eval()));
      arguments.push_back(std::move(value));
    }
    return absl::OkStatus();
  }

  absl::Status Emit(const Datum* row, const DatumList& arguments, Batch* out) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<DatumList> results,
                             plan_.procedure->Call(arguments));
    // A procedure that yields nothing is called for its effect: rows go on.
    if (plan_.procedure->results().empty()) {
      out->Add(row);
      return absl::OkStatus();
    }
    for (const DatumList& result : results) {
      Datum* made = out->Add(row);
      for (const CallClause::Yield& yield : plan_.call->yields) {
        made[yield.slot] = result[static_cast<size_t>(yield.field_index)];
      }
    }
    return absl::OkStatus();
  }

  const CallNode& plan_;
  const std::unique_ptr<Operator> input_;
};

}  // namespace

std::unique_ptr<Operator> ApplyNode::Open(ExecutionContext& context) const {
  return std::make_unique<Apply>(context, *this);
}
std::string ApplyNode::Describe() const {
  static constexpr absl::string_view kNames[] = {"OptionalApply", "SemiApply", "CountApply",
                                                 "CollectApply"};
  return absl::StrCat(kNames[static_cast<size_t>(mode)], row_by_row ? " (row by row)" : "");
}

std::unique_ptr<Operator> UnionNode::Open(ExecutionContext& context) const {
  return std::make_unique<Union>(context, *this);
}
std::string UnionNode::Describe() const { return "Union"; }

std::unique_ptr<Operator> CallNode::Open(ExecutionContext& context) const {
  if (procedure == nullptr) return OpenAwaitIndexes(context, *this);
  return std::make_unique<Call>(context, *this);
}
std::string CallNode::Describe() const { return absl::StrCat("Call ", call->procedure); }

}  // namespace graphdb::cypher
