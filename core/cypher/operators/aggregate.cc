// Grouping and DISTINCT.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/parallel.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

Columns PickedColumns(KeyColumns columns, const Picks& picks) {
  Columns picked;
  picked.Reset(columns.size());
  picked.rows = picks.size();
  for (size_t i = 0; i < columns.size(); ++i) picked.slots[i].Append(0, *columns[i], picks);
  return picked;
}

std::vector<const Column*> FirstColumns(const Columns& rows, size_t count) {
  std::vector<const Column*> columns;
  for (size_t i = 0; i < count; ++i) columns.push_back(&rows.slots[i]);
  return columns;
}

// One aggregating call for all groups.
class AggregatingCall {
 public:
  // A part leaves the values of a DISTINCT call to the whole, which alone knows the new ones.
  AggregatingCall(ExecutionContext& context, const Expr& call, bool merges, bool is_part)
      : context_(context),
        call_(call),
        defers_(is_part && call.distinct && !GRAPHDB_MUTANT("query.distinct-across-tasks")),
        aggregator_(merges ? NewMerger(call) : NewAggregator(call)),
        seen_charge_(context),
        charge_(context) {
    if (call.distinct) seen_.emplace(2, context.image());
  }

  absl::Status Grow(size_t groups) { return charge_.Add(aggregator_->Grow(groups)); }

  absl::Status Add(const AggregatedRows& rows) {
    if (!seen_.has_value()) return AtCall(aggregator_->Add(rows, charge_));
    const Picks first_rows = Unseen(rows);
    GRAPHDB_RETURN_IF_ERROR(seen_charge_.Reach(seen_->bytes()));
    if (first_rows.empty()) return absl::OkStatus();
    Fresh fresh{{}, PickedColumns(rows.args, first_rows)};
    for (const uint32_t row : first_rows) fresh.groups.push_back(rows.groups[row]);
    if (defers_) return charge_.Add(deferred_.emplace_back(std::move(fresh)).args.MemoryBytes());
    const std::vector<const Column*> args = FirstColumns(fresh.args, rows.args.size());
    return AtCall(aggregator_->Add({fresh.groups, args, {}}, charge_));
  }

  absl::Status JoinStates(AggregatingCall& part, size_t first, const Picks& groups) {
    return AtCall(aggregator_->Join(*part.aggregator_, first, groups, charge_));
  }

  // `groups` has the group here of each group of the part.
  Task<absl::Status> JoinDeferred(AggregatingCall& part, const Picks& groups) {
    for (Fresh& fresh : part.deferred_) {
      for (uint32_t& group : fresh.groups) group = groups[group];
      const std::vector<const Column*> args = FirstColumns(fresh.args, fresh.args.slots.size());
      GRAPHDB_CO_RETURN_IF_ERROR(Add({fresh.groups, args, {}}));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(fresh.groups.size()));
    }
    co_return absl::OkStatus();
  }

  absl::Status Finish(size_t begin, size_t end, Columns* out) {
    Column& results = (*out)[call_.slot] = Column::Of(Column::Type::kDatum, end - begin);
    for (size_t group = begin; group < end; ++group) {
      absl::StatusOr<Datum> result = aggregator_->Finish(group);
      if (!result.ok()) return AtCall(result.status());
      results.datums[group - begin] = *std::move(result);
    }
    results.Pack(context_.image());
    return absl::OkStatus();
  }

 private:
  struct Fresh {
    Picks groups;
    Columns args;
  };

  Picks Unseen(const AggregatedRows& rows) {
    // The whole looks again, so a part that finds few repeats does not look any further.
    if (defers_ && tested_ >= 2 * context_.limits().batch_rows && 4 * seen_->size() > 3 * tested_) {
      return RowRange(0, rows.groups.size());
    }
    Column groups = Column::Of(Column::Type::kInteger, 0);
    groups.words.assign(rows.groups.begin(), rows.groups.end());
    Picks pairs;
    Picks first_rows;
    seen_->Insert({&groups, rows.args[0]}, rows.groups.size(), &pairs, &first_rows);
    tested_ += rows.groups.size();
    return first_rows;
  }

  absl::Status AtCall(const absl::Status& status) const {
    return status.ok() ? status : WithOffset(status, call_.begin);
  }

  ExecutionContext& context_;
  const Expr& call_;
  const bool defers_;
  const std::unique_ptr<Aggregator> aggregator_;
  std::optional<GroupTable> seen_;  // pairs of a group and a value
  size_t tested_ = 0;
  std::vector<Fresh> deferred_;
  MemoryCharge seen_charge_;
  MemoryCharge charge_;
};

// The groups are in the order of their first rows.
class Grouping : public RowConsumer {
 public:
  Grouping(ExecutionContext& context, const AggregateNode& plan, bool is_part)
      : context_(context),
        plan_(plan),
        exprs_(plan.keys),
        table_(plan.keys.size(), context.image()),
        charge_(context) {
    keys_.Reset(plan.keys.size());
    for (const Expr* call : plan.calls) {
      for (const ExprPtr& arg : call->args) exprs_.push_back(arg.get());
      calls_.push_back(std::make_unique<AggregatingCall>(context, *call, plan.merges, is_part));
    }
  }

  Task<absl::Status> Add(Columns& rows) override {
    ComputedColumns values(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await values.Compute(exprs_, rows));
    size_t at = plan_.keys.size();
    GRAPHDB_CO_RETURN_IF_ERROR(FindGroups(values.all().first(at), rows.rows));
    for (size_t i = 0; i < calls_.size(); ++i) {
      const KeyColumns args = values.all().subspan(at, plan_.calls[i]->args.size());
      GRAPHDB_CO_RETURN_IF_ERROR(calls_[i]->Add({groups_, args, rows.weights}));
      at += args.size();
    }
    co_return co_await context_.Work(rows.rows);
  }

  std::unique_ptr<RowConsumer> NewPart(ExecutionContext& task) const override {
    return std::make_unique<Grouping>(task, plan_, /*is_part=*/true);
  }

  Task<absl::Status> Join(RowConsumer& consumer) override {
    Grouping& part = static_cast<Grouping&>(consumer);
    Picks all_groups;
    for (size_t first = 0; first < part.size(); first = all_groups.size()) {
      const Columns keys = part.Keys(first);
      GRAPHDB_CO_RETURN_IF_ERROR(FindGroups(FirstColumns(keys, plan_.keys.size()), keys.rows));
      for (size_t i = 0; i < calls_.size(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(calls_[i]->JoinStates(*part.calls_[i], first, groups_));
      }
      all_groups.insert(all_groups.end(), groups_.begin(), groups_.end());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(keys.rows));
    }
    for (size_t i = 0; i < calls_.size(); ++i) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await calls_[i]->JoinDeferred(*part.calls_[i], all_groups));
    }
    co_return absl::OkStatus();
  }

  // Without keys there is one group, even of no rows.
  absl::Status Complete() { return FindGroups({}, 0); }
  size_t size() const { return keys_.rows; }

  // A batch of groups from `first` on.
  absl::Status Give(size_t first, Columns* out) {
    *out = Keys(first);
    out->slots.resize(plan_.width);
    for (const auto& call : calls_) {
      GRAPHDB_RETURN_IF_ERROR(call->Finish(first, first + out->rows, out));
    }
    return absl::OkStatus();
  }

 private:
  Columns Keys(size_t first) const {
    const size_t end = std::min<size_t>(size(), first + context_.limits().batch_rows);
    return PickedColumns(FirstColumns(keys_, plan_.keys.size()), RowRange(first, end));
  }

  absl::Status FindGroups(KeyColumns keys, size_t rows) {
    const size_t before = size();
    if (plan_.keys.empty()) {
      groups_.resize(rows);
      keys_.rows = 1;
    } else if (rows > 0) {
      table_.Insert(keys, rows, &groups_, &first_rows_);
      if (first_rows_.empty()) return absl::OkStatus();
      const Columns fresh = PickedColumns(keys, first_rows_);
      keys_.Append(fresh, RowRange(0, fresh.rows));
      for (const Column& key : fresh.slots) value_bytes_ += key.ValueBytes();
      GRAPHDB_RETURN_IF_ERROR(charge_.Reach(table_.bytes() + keys_.CellBytes() + value_bytes_));
    }
    if (size() == before) return absl::OkStatus();
    for (const auto& call : calls_) GRAPHDB_RETURN_IF_ERROR(call->Grow(size()));
    return absl::OkStatus();
  }

  ExecutionContext& context_;
  const AggregateNode& plan_;
  std::vector<const Expr*> exprs_;  // the keys, then the arguments of each call
  GroupTable table_;
  Columns keys_;  // of each group
  size_t value_bytes_ = 0;
  MemoryCharge charge_;
  std::vector<std::unique_ptr<AggregatingCall>> calls_;
  Picks groups_;  // of the last batch
  Picks first_rows_;
};

class Aggregate : public ColumnOperator {
 public:
  Aggregate(ExecutionContext& context, const AggregateNode& plan)
      : ColumnOperator(context), plan_(plan), groups_(context, plan, /*is_part=*/false) {
    // A search that is opened later would miss ExecutionContext::given_nodes.
    if (plan.split == nullptr) input_ = plan.OpenChild(context);
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    if (!std::exchange(started_, true)) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Consume(context_, plan_, std::move(input_), groups_));
      GRAPHDB_CO_RETURN_IF_ERROR(groups_.Complete());
    }
    if (given_ == groups_.size()) co_return false;
    GRAPHDB_CO_RETURN_IF_ERROR(groups_.Give(given_, out));
    given_ += out->rows;
    co_return true;
  }

 private:
  const AggregateNode& plan_;
  std::unique_ptr<Operator> input_;
  Grouping groups_;
  size_t given_ = 0;
  bool started_ = false;
};

// The first of each set of equal rows.
class DistinctRows : public RowConsumer {
 public:
  DistinctRows(ExecutionContext& context, const DistinctNode& plan)
      : context_(context),
        plan_(plan),
        seen_(plan.columns, context.image()),
        seen_charge_(context),
        charge_(context) {}

  // Leaves the rows that it has not seen before.
  Task<absl::Status> DropSeen(Columns& rows) {
    seen_.Insert(FirstColumns(rows, plan_.columns), rows.rows, &groups_, &first_rows_);
    GRAPHDB_CO_RETURN_IF_ERROR(seen_charge_.Reach(seen_.bytes()));
    if (first_rows_.size() < rows.rows) rows.Keep(first_rows_);
    co_return co_await context_.Work(groups_.size());
  }

  Task<absl::Status> Add(Columns& rows) override {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await DropSeen(rows));
    if (rows.rows == 0) co_return absl::OkStatus();
    co_return charge_.Add(kept_.emplace_back(std::move(rows)).MemoryBytes());
  }

  std::unique_ptr<RowConsumer> NewPart(ExecutionContext& task) const override {
    return std::make_unique<DistinctRows>(task, plan_);
  }

  Task<absl::Status> Join(RowConsumer& part) override {
    for (Columns& rows : static_cast<DistinctRows&>(part).kept_) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Add(rows));
    }
    co_return absl::OkStatus();
  }

  std::vector<Columns>& kept() { return kept_; }

 private:
  ExecutionContext& context_;
  const DistinctNode& plan_;
  GroupTable seen_;
  MemoryCharge seen_charge_;
  MemoryCharge charge_;
  std::vector<Columns> kept_;
  Picks groups_;
  Picks first_rows_;
};

// Without a split, it gives rows as they come.
class Distinct : public ColumnOperator {
 public:
  Distinct(ExecutionContext& context, const DistinctNode& plan)
      : ColumnOperator(context), plan_(plan), rows_(context, plan) {
    if (plan.split == nullptr) input_ = plan.OpenChild(context);
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    while (input_ != nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(out));
      if (!more) co_return false;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_.DropSeen(*out));
      if (out->rows > 0) co_return true;
    }
    if (given_ == 0) GRAPHDB_CO_RETURN_IF_ERROR(co_await Consume(context_, plan_, nullptr, rows_));
    if (given_ == rows_.kept().size()) co_return false;
    *out = std::move(rows_.kept()[given_++]);
    co_return true;
  }

 private:
  const DistinctNode& plan_;
  std::unique_ptr<Operator> input_;
  DistinctRows rows_;
  size_t given_ = 0;
};

}  // namespace

std::unique_ptr<Operator> AggregateNode::Open(ExecutionContext& context) const {
  return std::make_unique<Aggregate>(context, *this);
}
std::string AggregateNode::Describe() const {
  return absl::StrCat(merges ? "MergeAggregates (" : "Aggregate (", keys.size(), " keys, ",
                      calls.size(), " calls)", split != nullptr ? " in parallel" : "");
}

std::unique_ptr<Operator> DistinctNode::Open(ExecutionContext& context) const {
  return std::make_unique<Distinct>(context, *this);
}
std::string DistinctNode::Describe() const {
  return split != nullptr ? "Distinct in parallel" : "Distinct";
}

}  // namespace graphdb::cypher
