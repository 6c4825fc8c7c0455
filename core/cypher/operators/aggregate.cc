// Grouping, DISTINCT and sorting: what has to see all rows.
#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/cypher/compare.h"
#include "core/cypher/error.h"
#include "core/cypher/evaluate.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

class Aggregate : public Operator {
 public:
  Aggregate(ExecutionContext& context, const AggregateNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (!started_) {
      started_ = true;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadAll());
    }
    out->Reset(plan_.width);
    for (; at_ < groups_.size() && out->rows() < context_.limits().batch_rows; ++at_) {
      Datum* row = out->Add();
      Group& group = groups_[at_];
      std::move(group.keys.begin(), group.keys.end(), row);
      for (size_t i = 0; i < plan_.calls.size(); ++i) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(row[plan_.calls[i]->slot], group.calls[i]->Finish());
      }
    }
    co_return !out->empty();
  }

 private:
  struct Group {
    DatumList keys;
    std::vector<std::unique_ptr<Aggregator>> calls;
  };

  Task<absl::Status> ReadAll() {
    // Without keys there is one group, even of no rows.
    if (plan_.keys.empty()) NewGroup({});
    Batch rows;
    std::vector<DatumList> values;
    while (true) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(&rows));
      if (!more) co_return absl::OkStatus();
      // All values first, then the groups: a row that has to wait for a fetch
      // must not change the order in which values arrive.
      MemoryCharge batch_charge(context_);
      if (values.size() < rows.rows()) values.resize(rows.rows());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, rows.rows(), [&](size_t i) {
        absl::Status status = Values(rows.row(i), values[i], batch_charge);
        if (!status.ok()) values[i].clear();
        return status;
      }));
      for (size_t i = 0; i < rows.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(AddRow(values[i]));
        values[i].clear();
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(rows.rows()));
    }
  }

  // Keys, then the arguments of each call.
  absl::Status Values(Datum* row, DatumList& values, MemoryCharge& charge) {
    values.clear();
    for (const Expr* key : plan_.keys) {
      GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*key, row, context_.eval()));
      values.push_back(std::move(value));
    }
    for (const Expr* call : plan_.calls) {
      for (const ExprPtr& arg : call->args) {
        GRAPHDB_ASSIGN_OR_RETURN(Datum value, Evaluate(*arg, row, context_.eval()));
        values.push_back(std::move(value));
      }
    }
    size_t bytes = 0;
    for (const Datum& value : values) bytes += value.MemoryBytes();
    return bytes == 0 ? absl::OkStatus() : charge.Add(bytes);
  }

  absl::Status AddRow(DatumList& values) {
    size_t group = 0;
    if (!plan_.keys.empty()) {
      key_.clear();
      for (size_t i = 0; i < plan_.keys.size(); ++i) AppendGroupKey(values[i], key_);
      if (const size_t* known = index_.Find(key_)) {
        group = *known;
      } else {
        group = groups_.size();
        GRAPHDB_RETURN_IF_ERROR(charge_.Add(key_.size() + 64 + values.size() * 96));
        index_.Insert(key_, group);
        NewGroup(
            DatumList(values.begin(), values.begin() + static_cast<int64_t>(plan_.keys.size())));
      }
    }
    size_t at = plan_.keys.size();
    for (size_t i = 0; i < plan_.calls.size(); ++i) {
      const Expr& call = *plan_.calls[i];
      absl::Status status = groups_[group].calls[i]->Add(values.data() + at, charge_);
      if (!status.ok()) return WithOffset(status, call.begin);
      at += call.args.size();
    }
    return absl::OkStatus();
  }

  void NewGroup(DatumList keys) {
    Group group;
    group.keys = std::move(keys);
    for (const Expr* call : plan_.calls) {
      group.calls.push_back(plan_.merges ? NewMerger(*call) : NewAggregator(*call));
    }
    groups_.push_back(std::move(group));
  }

  const AggregateNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  LookupMap<std::string, size_t> index_;
  std::vector<Group> groups_;  // in the order of their first row
  std::string key_;
  size_t at_ = 0;
  bool started_ = false;
};

class Distinct : public Operator {
 public:
  Distinct(ExecutionContext& context, const DistinctNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    while (true) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
      if (!more) co_return false;
      std::vector<bool> keep(out->rows());
      for (size_t i = 0; i < out->rows(); ++i) {
        std::string key;
        for (size_t k = 0; k < plan_.columns; ++k) AppendGroupKey(out->row(i)[k], key);
        keep[i] = seen_.Insert(key, true);
        if (keep[i]) GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(key.size() + kKeyEntryBytes));
      }
      out->Keep(keep);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(keep.size()));
      if (!out->empty()) co_return true;
    }
  }

 private:
  const DistinctNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  LookupMap<std::string, bool> seen_;
};

// Every batch becomes a run of sorted rows, and Next merges them: however many rows
// there are, one event works on few.
class Sort : public Operator {
 public:
  Sort(ExecutionContext& context, const SortNode& plan)
      : Operator(context), plan_(plan), charge_(context) {
    if (plan.after_ordered_search) context.order_settled = &settled_;
    input_ = plan.OpenChild(context);
  }

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (runs_.empty() && !ended_) GRAPHDB_CO_RETURN_IF_ERROR(co_await Read());
    out->Reset(plan_.width);
    while (!runs_.empty() && out->rows() < context_.limits().batch_rows) {
      Run run = TakeFirst();
      out->Add(rows_.row(order_[run.at]));
      if (++run.at < run.end) Put(run);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows()));
    co_return !out->empty();
  }

  void TakeAtMost(uint64_t rows) override {
    wanted_ = rows;
    if (plan_.after_ordered_search) input_->Expect(rows);
  }

 private:
  // A part of order_, the rest of a batch.
  struct Run {
    size_t at = 0;
    size_t end = 0;
  };

  // Reads until no later row can sort before those that it has read.
  Task<absl::Status> Read() {
    rows_.Reset(plan_.width);
    keys_.clear();
    order_.clear();
    charge_.Clear();
    Batch batch;
    for (settled_ = false; !settled_;) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(&batch));
      ended_ = !more;
      if (ended_) break;
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(batch.MemoryBytes()));
      const Run run = {rows_.rows(), rows_.rows() + batch.rows()};
      for (size_t i = 0; i < batch.rows(); ++i) rows_.Add(batch.row(i));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadKeys(run));
      for (size_t i = run.at; i < run.end; ++i) order_.push_back(i);
      std::sort(order_.begin() + static_cast<int64_t>(run.at), order_.end(),
                [&](size_t a, size_t b) { return Before(a, b); });
      Put(run);
      if (rows_.rows() / 2 > wanted_) GRAPHDB_CO_RETURN_IF_ERROR(co_await KeepFirst());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
    }
    co_return absl::OkStatus();
  }

  // Drops all but the first wanted_ rows, which become one run.
  Task<absl::Status> KeepFirst() {
    Batch rows(plan_.width);
    DatumList keys;
    size_t key_bytes = 0;
    while (rows.rows() < wanted_) {
      Run run = TakeFirst();
      rows.Add(rows_.row(order_[run.at]));
      for (size_t k = 0; k < plan_.keys.size(); ++k) {
        keys.push_back(keys_[order_[run.at] * plan_.keys.size() + k]);
        key_bytes += sizeof(Datum) + keys.back().MemoryBytes();
      }
      if (++run.at < run.end) Put(run);
      if (rows.rows() % context_.limits().batch_rows != 0) continue;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(context_.limits().batch_rows));
    }
    rows_ = std::move(rows);
    keys_ = std::move(keys);
    order_.resize(rows_.rows());
    std::iota(order_.begin(), order_.end(), size_t{0});
    runs_.clear();
    if (!rows_.empty()) Put({0, rows_.rows()});
    charge_.Clear();
    co_return charge_.Add(rows_.MemoryBytes() + key_bytes);
  }

  Task<absl::Status> ReadKeys(Run run) {
    const size_t count = plan_.keys.size();
    keys_.resize(run.end * count);
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add((run.end - run.at) * count * sizeof(Datum)));
    co_return co_await ForEachRow(context_, run.end - run.at, [&](size_t i) -> absl::Status {
      const size_t row = run.at + i;
      for (size_t k = 0; k < count; ++k) {
        Datum& key = keys_[row * count + k];
        if (!key.is_null()) continue;  // computed before the row waited for a fetch
        GRAPHDB_ASSIGN_OR_RETURN(key, Evaluate(*plan_.keys[k], rows_.row(row), context_.eval()));
        const size_t bytes = key.MemoryBytes();
        if (bytes > 0) GRAPHDB_RETURN_IF_ERROR(charge_.Add(bytes));
      }
      return absl::OkStatus();
    });
  }

  bool Before(size_t a, size_t b) const {
    const size_t count = plan_.keys.size();
    for (size_t k = 0; k < count; ++k) {
      const int order = OrderCompare(keys_[a * count + k], keys_[b * count + k]);
      if (order != 0) return plan_.descending[k] ? order > 0 : order < 0;
    }
    return a < b;  // as they came
  }

  // The runs are a heap, the one with the first row on top.
  void Put(Run run) {
    runs_.push_back(run);
    std::push_heap(runs_.begin(), runs_.end(), [&](Run a, Run b) { return Later(a, b); });
  }
  Run TakeFirst() {
    std::pop_heap(runs_.begin(), runs_.end(), [&](Run a, Run b) { return Later(a, b); });
    const Run first = runs_.back();
    runs_.pop_back();
    return first;
  }
  bool Later(Run a, Run b) const { return Before(order_[b.at], order_[a.at]); }

  const SortNode& plan_;
  std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  Batch rows_;
  DatumList keys_;
  std::vector<size_t> order_;
  std::vector<Run> runs_;
  uint64_t wanted_ = UINT64_MAX;
  bool settled_ = false;  // set by the search of SortNode::after_ordered_search
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<Operator> AggregateNode::Open(ExecutionContext& context) const {
  return std::make_unique<Aggregate>(context, *this);
}
std::string AggregateNode::Describe() const {
  return absl::StrCat(merges ? "MergeAggregates (" : "Aggregate (", keys.size(), " keys, ",
                      calls.size(), " calls)");
}

std::unique_ptr<Operator> DistinctNode::Open(ExecutionContext& context) const {
  return std::make_unique<Distinct>(context, *this);
}
std::string DistinctNode::Describe() const { return "Distinct"; }

std::unique_ptr<Operator> SortNode::Open(ExecutionContext& context) const {
  return std::make_unique<Sort>(context, *this);
}
std::string SortNode::Describe() const { return absl::StrCat("Sort (", keys.size(), ")"); }

}  // namespace graphdb::cypher
