// Plans inside plans: OPTIONAL MATCH, pattern predicates, exists { }, count { },
// pattern comprehensions; and UNION and CALL.
#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/value_size.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/subquery.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// The inner plan of an ApplyNode, on all rows of a batch at once.
class InnerRun {
 public:
  // `outer` outlives it and is without its weights meanwhile.
  InnerRun(ExecutionContext& context, const ApplyNode& plan, Columns& outer)
      : plan_(plan),
        outer_(outer),
        weights_(std::exchange(outer.weights, {})),
        counts_(outer.rows) {
    Column& numbers = outer[plan.row_slot] = Column::Of(Column::Type::kInteger, outer.rows);
    std::iota(numbers.words.begin(), numbers.words.end(), uint64_t{0});
    context.SetArgument(plan.argument, &outer);
    inner_ = plan.OpenChild(context, 1);
  }

  // Afterwards RowOf gives the outer row of each inner one.
  txn::AsyncOr<bool> Next(Columns* found) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner_->NextColumns(found));
    if (!more) co_return false;
    (*found)[plan_.row_slot].Pack(nullptr);
    for (size_t i = 0; i < found->rows; ++i) {
      int64_t& count = counts_[RowOf(*found, i)];
      matched_ += count == 0 ? 1 : 0;
      if (__builtin_add_overflow(count, found->WeightOf(i), &count)) co_return TooManyRows();
    }
    co_return true;
  }

  size_t RowOf(const Columns& found, size_t i) const { return found[plan_.row_slot].words[i]; }
  const std::vector<int64_t>& counts() const { return counts_; }
  const std::vector<int64_t>& outer_weights() const { return weights_; }
  bool matched_all() const { return matched_ == outer_.rows; }
  void GiveBackWeights() { outer_.weights = std::move(weights_); }

 private:
  const ApplyNode& plan_;
  Columns& outer_;
  std::vector<int64_t> weights_;
  std::vector<int64_t> counts_;  // of the inner rows of each outer row
  size_t matched_ = 0;           // outer rows with at least one
  std::unique_ptr<Operator> inner_;
};

// Adds to each row whether the inner plan has rows for it, how many, or a list of their items.
class Apply : public ColumnOperator {
 public:
  Apply(ExecutionContext& context, const ApplyNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    charge_.Clear();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(out));
    if (!more) co_return false;
    InnerRun run(context_, plan_, *out);
    std::vector<DatumList> lists(plan_.mode == ApplyNode::Mode::kCollect ? out->rows : 0);
    Columns found;
    while (plan_.mode != ApplyNode::Mode::kExists || !run.matched_all()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool goes_on, co_await run.Next(&found));
      if (!goes_on) break;
      if (plan_.item != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await Collect(run, found, lists));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(found.rows));
    }
    run.GiveBackWeights();
    (*out)[plan_.row_slot] = Column();
    if (plan_.mode == ApplyNode::Mode::kCollect) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await SetLists(std::move(lists), out));
      co_return true;
    }
    const bool counts = plan_.mode == ApplyNode::Mode::kCount;
    Column& result = (*out)[plan_.result_slot] =
        Column::Of(counts ? Column::Type::kInteger : Column::Type::kBoolean, out->rows);
    for (size_t i = 0; i < out->rows; ++i) {
      result.words[i] = counts ? static_cast<uint64_t>(run.counts()[i]) : run.counts()[i] > 0;
    }
    co_return true;
  }

 private:
  Task<absl::Status> Collect(const InnerRun& run, const Columns& found,
                             std::vector<DatumList>& lists) {
    MemoryCharge transient(context_);
    Column items;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await EvaluateColumn(context_, *plan_.item, found, transient, &items));
    transient.Clear();
    size_t bytes = found.rows * sizeof(Datum);
    for (size_t i = 0; i < found.rows; ++i) {
      bytes += lists[run.RowOf(found, i)].emplace_back(items.At(i)).HeldBytes();
    }
    co_return charge_.Add(bytes);
  }

  Task<absl::Status> SetLists(std::vector<DatumList> lists, Columns* outer) {
    Column result = Column::Of(Column::Type::kDatum, outer->rows);
    for (size_t i = 0; i < outer->rows; ++i) {
      result.datums[i] = Datum::List(std::move(lists[i]));
      GRAPHDB_CO_RETURN_IF_ERROR(CheckValue(result.datums[i], context_.eval()));
    }
    if (plan_.list != nullptr) {
      MemoryCharge transient(context_);
      Column given;
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await EvaluateColumn(context_, *plan_.list, *outer, transient, &given));
      for (size_t i = 0; i < outer->rows; ++i) {
        if (given.IsNull(i)) result.datums[i] = Datum();
      }
    }
    (*outer)[plan_.result_slot] = std::move(result);
    co_return absl::OkStatus();
  }

  const ApplyNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
};

// The matches in the order of their outer rows, as far as they fit into the buffer together. Once
// the inner plan has ended, a row without any match stands for itself.
class OptionalApply : public ColumnOperator {
 public:
  OptionalApply(ExecutionContext& context, const ApplyNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    while (at_ == order_.size()) {
      if (!run_.has_value()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(&outer_));
        if (!more) co_return false;
        run_.emplace(context_, plan_, outer_);
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Fill());
    }
    const size_t end = std::min<size_t>(order_.size(), at_ + context_.limits().batch_rows);
    out->Reset(plan_.width);
    out->Append(found_, Picks(order_.data() + std::exchange(at_, end), order_.data() + end),
                plan_.kept());
    co_return true;
  }

 private:
  Task<absl::Status> Fill() {
    found_.Reset(plan_.width);
    charge_.Clear();
    bool more = true;
    for (Columns batch; charge_.bytes() <= context_.buffer_bytes();) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await run_->Next(&batch));
      if (!more) break;
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(batch.MemoryBytes()));
      found_.Append(batch, RowRange(0, batch.rows));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows));
    }
    Picks unmatched;
    for (uint32_t i = 0; i < outer_.rows && !more; ++i) {
      if (run_->counts()[i] == 0) unmatched.push_back(i);
    }
    found_.Append(outer_, unmatched);
    GRAPHDB_CO_RETURN_IF_ERROR(Arrange());
    if (!more) run_.reset();
    co_return absl::OkStatus();
  }

  absl::Status Arrange() {
    Picks places(outer_.rows + 1);
    for (size_t i = 0; i < found_.rows; ++i) ++places[run_->RowOf(found_, i) + 1];
    std::partial_sum(places.begin(), places.end(), places.begin());
    order_.resize(found_.rows);
    for (uint32_t i = 0; i < found_.rows; ++i) order_[places[run_->RowOf(found_, i)]++] = i;
    at_ = 0;
    if (run_->outer_weights().empty()) return absl::OkStatus();
    found_.weights.resize(found_.rows, 1);
    for (size_t i = 0; i < found_.rows; ++i) {
      const int64_t factor = run_->outer_weights()[run_->RowOf(found_, i)];
      if (__builtin_mul_overflow(found_.weights[i], factor, &found_.weights[i])) {
        return TooManyRows();
      }
    }
    return absl::OkStatus();
  }

  const ApplyNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  Columns outer_;
  std::optional<InnerRun> run_;  // while it has further rows for outer_
  Columns found_;
  Picks order_;  // of found_
  size_t at_ = 0;
};

// With projections inside: one run per row, of exists { } until its first row.
class ApplyRowByRow : public Operator {
 public:
  ApplyRowByRow(ExecutionContext& context, const ApplyNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    charge_.Clear();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
    for (size_t i = 0; more && i < out->rows(); ++i) {
      Datum& result = out->row(i)[plan_.result_slot];
      GRAPHDB_CO_ASSIGN_OR_RETURN(result, co_await Run(out->row(i)));
      GRAPHDB_CO_RETURN_IF_ERROR(CheckValue(result, context_.eval()));
    }
    co_return more;
  }

 private:
  txn::AsyncOr<Datum> Run(const Datum* row) {
    const bool collects = plan_.mode == ApplyNode::Mode::kCollect;
    Batch one(plan_.width);
    context_.eval().outer_rows[plan_.query->number] = one.Add(row);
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
        GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(sizeof(Datum) + item.HeldBytes()));
      }
    }
    if (collects) co_return Datum::List(std::move(items));
    co_return plan_.mode == ApplyNode::Mode::kCount ? Datum::Integer(rows)
                                                    : Datum::Boolean(rows > 0);
  }

  const ApplyNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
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

}  // namespace

std::unique_ptr<Operator> ApplyNode::Open(ExecutionContext& context) const {
  if (row_by_row) return std::make_unique<ApplyRowByRow>(context, *this);
  if (mode == Mode::kOptional) return std::make_unique<OptionalApply>(context, *this);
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

}  // namespace graphdb::cypher
