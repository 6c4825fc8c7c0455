// ORDER BY, and the first rows of an order.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/parallel.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/runtime/spill/row_keys.h"
#include "core/cypher/runtime/spill/spill.h"

namespace graphdb::cypher {
namespace {

// Comparisons of larger keys count as work.
constexpr size_t kPlainSortKeyBytesMax = 4096;

// Every batch becomes a run of sorted rows, and Take merges them: however many rows there are, one
// event works on few. Rows with equal keys stay in the order in which they came. If memory runs
// short, all rows go to a spill instead.
class SortedRows : public RowConsumer {
 public:
  // Rows behind the first `wanted` may be dropped.
  SortedRows(ExecutionContext& context, const SortNode& plan, uint64_t wanted)
      : context_(context), plan_(plan), wanted_(wanted), charge_(context) {
    rows_.Reset(plan.width + plan.keys.size());
  }

  Task<absl::Status> Add(Columns& rows) override {
    std::vector<Column> keys(plan_.keys.size());
    MemoryCharge transient(context_);
    for (size_t k = 0; k < keys.size(); ++k) {
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await EvaluateColumn(context_, *plan_.keys[k], rows, transient, &keys[k]));
    }
    transient.Clear();
    std::move(keys.begin(), keys.end(), std::back_inserter(rows.slots));
    if (spills()) co_return co_await SpillRows(rows);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AddRun(rows, /*sorted=*/false));
    // A few wanted rows soon replace the others, which is much cheaper than a spill.
    const bool keeps_few = wanted_ < context_.limits().batch_rows;
    if (keeps_few || !context_.ShouldSpill(bytes())) co_return absl::OkStatus();
    co_return co_await BeginSpill();
  }

  size_t bytes() const override { return charge_.bytes(); }
  bool spills() const override { return spill_ != nullptr; }

  std::unique_ptr<RowConsumer> NewPart(ExecutionContext& task) const override {
    return std::make_unique<SortedRows>(task, plan_, wanted_);
  }

  Task<absl::Status> Join(RowConsumer& consumer) override {
    SortedRows& part = static_cast<SortedRows&>(consumer);
    std::sort(part.runs_.begin(), part.runs_.end(), [](Run a, Run b) { return a.at < b.at; });
    for (const Run run : part.runs_) {
      Columns rows;
      rows.Reset(rows_.slots.size());
      rows.Append(part.rows_, Picks(part.order_.data() + run.at, part.order_.data() + run.end));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await AddRun(rows, /*sorted=*/true));
    }
    co_return absl::OkStatus();
  }

  // Ends the input.
  Task<absl::Status> Finish() {
    if (spills()) co_return co_await spill_->Finish();
    co_return absl::OkStatus();
  }

  bool empty() const { return spills() ? !spill_->Valid() : runs_.empty(); }

  Task<absl::Status> TakeBatch(Columns* out) {
    if (spills()) co_return co_await spill_->TakeBatch(plan_.width, out);
    if (has_large_keys_) GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.LeaveLoop());
    out->Reset(plan_.width + plan_.keys.size());
    Take(context_.limits().batch_rows, out);
    out->slots.resize(plan_.width);
    co_return co_await context_.Work(out->rows);
  }

 private:
  Task<absl::Status> BeginSpill() {
    spill_ = co_await Spill::Begin(context_);
    if (!spills()) co_return absl::OkStatus();
    GRAPHDB_COVER("query.sort_spilled");
    GRAPHDB_CO_RETURN_IF_ERROR(co_await SpillRows(rows_));
    rows_ = Columns();
    order_ = Picks();
    runs_.clear();
    charge_.Clear();
    co_return absl::OkStatus();
  }

  Task<absl::Status> SpillRows(const Columns& rows) {
    const std::vector<const Column*> slots = FirstColumns(rows, plan_.width);
    std::string key;
    for (size_t row = 0; row < rows.rows; ++row) {
      if (row % context_.limits().batch_rows == 0 || key.size() > kPlainSortKeyBytesMax) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await spill_->Pace());
      }
      key.clear();
      for (size_t k = 0; k < plan_.keys.size(); ++k) {
        AppendOrderKey(rows.slots[plan_.width + k], row, plan_.descending[k], &key);
      }
      GRAPHDB_CO_RETURN_IF_ERROR(spill_->Add(key, spilled_rows_++, slots, row));
    }
    co_return absl::OkStatus();
  }

  // Removes the first rows, and adds them to `out` with their keys.
  void Take(size_t most, Columns* out) {
    Picks picks;
    while (!runs_.empty() && picks.size() < most) {
      std::pop_heap(runs_.begin(), runs_.end(), Later{this});
      picks.push_back(order_[runs_.back().at++]);
      if (runs_.back().at == runs_.back().end) {
        runs_.pop_back();
      } else {
        std::push_heap(runs_.begin(), runs_.end(), Later{this});
      }
    }
    out->Append(rows_, picks);
  }

  // A part of order_, the rest of a batch.
  struct Run {
    size_t at = 0;
    size_t end = 0;
  };
  // The runs are a heap, the one with the first row on top.
  struct Later {
    bool operator()(Run a, Run b) const {
      return rows->Before(rows->order_[b.at], rows->order_[a.at]);
    }

    const SortedRows* rows;
  };

  int Order(const Columns& a, size_t row_of_a, size_t row_of_b) const {
    for (size_t k = 0; k < plan_.keys.size(); ++k) {
      const Column& left = a.slots[plan_.width + k];
      const Column& right = rows_.slots[plan_.width + k];
      int order = 0;
      if (left.type == Column::Type::kInteger && right.type == left.type && left.nulls.empty() &&
          right.nulls.empty()) {
        order = int{left.Integer(row_of_a) > right.Integer(row_of_b)} -
                int{left.Integer(row_of_a) < right.Integer(row_of_b)};
      } else {
        order = OrderCells(left, row_of_a, right, row_of_b);
      }
      if (order != 0) return plan_.descending[k] ? -order : order;
    }
    return 0;
  }

  bool Before(size_t a, size_t b) const {
    if (has_large_keys_ && !CountComparisonOfKeys()) return false;
    const int order = Order(rows_, a, b);
    return order != 0 ? order < 0 : a < b;
  }

  // Returns false from the moment that the statement has been stopped. No row then sorts before
  // another, which ends the algorithms soon, and the next call of Work reports the stop.
  bool CountComparisonOfKeys() const {
    return CountWork(context_.eval(), kPlainSortKeyBytesMax / sizeof(Datum)).ok();
  }

  void NoteLargeKeys(const Columns& rows) {
    for (size_t k = 0; k < plan_.keys.size(); ++k) {
      for (const Datum& key : rows.slots[plan_.width + k].datums) {
        has_large_keys_ |= key.address() != nullptr && key.MemoryBytes() > kPlainSortKeyBytesMax;
      }
    }
  }

  Picks BeforeBound(const Columns& rows) const {
    const Column& keys = rows.slots[plan_.width];
    const Column& bound = rows_.slots[plan_.width];
    Picks picks;
    const auto pick = [&](auto is_behind) {
      for (uint32_t row = 0; row < rows.rows; ++row) {
        if (has_large_keys_ && !CountComparisonOfKeys()) return;
        if (!is_behind(row) && Order(rows, row, bound_) < 0) picks.push_back(row);
      }
    };
    // The first key alone rules out most rows.
    const bool is_plain = keys.type == bound.type && keys.nulls.empty() && !bound.IsNull(bound_);
    const bool descending = plan_.descending[0];
    if (is_plain && keys.type == Column::Type::kInteger) {
      pick([&keys, descending, last = bound.Integer(bound_)](size_t row) {
        return descending ? keys.Integer(row) < last : keys.Integer(row) > last;
      });
    } else if (is_plain && keys.type == Column::Type::kFloat) {
      pick([&keys, descending, last = bound.Float(bound_)](size_t row) {
        return descending ? keys.Float(row) < last : keys.Float(row) > last;
      });
    } else {
      pick([](size_t) { return false; });
    }
    return picks;
  }

  Task<absl::Status> AddRun(Columns& rows, bool sorted) {
    const size_t work = rows.rows;
    NoteLargeKeys(rows);
    if (has_large_keys_) GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.LeaveLoop());
    if (has_enough_) rows.Keep(BeforeBound(rows));
    if (rows.rows > 0) {
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(rows.MemoryBytes() + rows.rows * sizeof(uint32_t)));
      const size_t begin = rows_.rows;
      rows_.Append(rows, RowRange(0, rows.rows));
      Picks run = RowRange(begin, rows_.rows);
      const auto before = [this](uint32_t a, uint32_t b) { return Before(a, b); };
      if (!sorted && wanted_ < run.size()) {
        std::nth_element(run.begin(), run.begin() + static_cast<ptrdiff_t>(wanted_), run.end(),
                         before);
        run.resize(wanted_ + 1);
      }
      if (!sorted) std::sort(run.begin(), run.end(), before);
      runs_.push_back({order_.size(), order_.size() + run.size()});
      order_.insert(order_.end(), run.begin(), run.end());
      std::push_heap(runs_.begin(), runs_.end(), Later{this});
    }
    if (rows_.rows / 2 > wanted_) GRAPHDB_CO_RETURN_IF_ERROR(co_await KeepFirst());
    co_return co_await context_.Work(work);
  }

  // Drops all but the first wanted_ rows, which become one run.
  Task<absl::Status> KeepFirst() {
    Columns first;
    first.Reset(rows_.slots.size());
    while (first.rows < wanted_) {
      const size_t count = std::min<uint64_t>(wanted_ - first.rows, context_.limits().batch_rows);
      Take(count, &first);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(count));
    }
    rows_ = std::move(first);
    order_ = RowRange(0, rows_.rows);
    runs_.clear();
    has_enough_ = rows_.rows > 0;
    if (has_enough_) runs_.push_back({0, rows_.rows});
    bound_ = GRAPHDB_MUTANT("query.top-k-bound") ? 0 : rows_.rows - 1;
    charge_.Clear();
    co_return charge_.Add(rows_.MemoryBytes());
  }

  ExecutionContext& context_;
  const SortNode& plan_;
  const uint64_t wanted_;
  MemoryCharge charge_;
  Columns rows_;  // with the keys behind the slots
  Picks order_;
  std::vector<Run> runs_;
  bool has_enough_ = false;  // a row is wanted only if it sorts before the one at bound_
  size_t bound_ = 0;
  bool has_large_keys_ = false;
  std::unique_ptr<Spill> spill_;
  uint64_t spilled_rows_ = 0;
};

class Sort : public ColumnOperator {
 public:
  Sort(ExecutionContext& context, const SortNode& plan) : ColumnOperator(context), plan_(plan) {
    if (plan.after_ordered_search) context.order_settled = &settled_;
    if (plan.split == nullptr) input_ = plan.OpenChild(context);
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    if (!ended_ && (rows_ == nullptr || rows_->empty())) {
      rows_.reset();
      rows_ = std::make_unique<SortedRows>(context_, plan_, wanted_);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Read());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Finish());
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->TakeBatch(out));
    co_return out->rows > 0;
  }

  void TakeAtMost(uint64_t rows) override {
    wanted_ = rows;
    if (plan_.after_ordered_search) input_->Expect(rows);
  }

 private:
  // Reads until no later row can sort before those that it has read.
  Task<absl::Status> Read() {
    if (!plan_.after_ordered_search) {
      ended_ = true;
      co_return co_await Consume(context_, plan_, std::move(input_), *rows_);
    }
    Columns batch;
    for (settled_ = false; !settled_;) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(&batch));
      ended_ = !more;
      if (ended_) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Add(batch));
    }
    co_return absl::OkStatus();
  }

  const SortNode& plan_;
  std::unique_ptr<Operator> input_;
  std::unique_ptr<SortedRows> rows_;
  uint64_t wanted_ = UINT64_MAX;
  bool settled_ = false;  // set by the search of SortNode::after_ordered_search
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<Operator> SortNode::Open(ExecutionContext& context) const {
  return std::make_unique<Sort>(context, *this);
}
std::string SortNode::Describe() const {
  return absl::StrCat("Sort (", keys.size(), ")", split != nullptr ? " in parallel" : "");
}

}  // namespace graphdb::cypher
