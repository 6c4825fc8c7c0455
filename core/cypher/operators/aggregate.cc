// Grouping.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/groups.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/parallel.h"
#include "core/cypher/operators/spilled_groups.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"

namespace graphdb::cypher {
namespace {

class Grouping : public RowConsumer {
 public:
  Grouping(ExecutionContext& context, const AggregateNode& plan, bool is_part)
      : context_(context),
        plan_(plan),
        exprs_(plan.keys),
        may_spill_(!plan.keys.empty()),
        groups_(std::make_unique<Groups>(context, plan, is_part)) {
    for (const Expr* call : plan.calls) {
      for (const ExprPtr& arg : call->args) exprs_.push_back(arg.get());
      may_spill_ = may_spill_ || call->distinct;
    }
  }

  Task<absl::Status> Add(Columns& rows) override {
    if (may_spill_ && !spills() && context_.ShouldSpill(bytes(), groups_->GrowthFor(rows.rows))) {
      std::unique_ptr<Spill> spill = co_await Spill::Begin(context_);
      if (spill != nullptr) {
        spilled_ =
            std::make_unique<SpilledGroups>(context_, plan_, std::move(groups_), std::move(spill));
      }
    }
    ComputedColumns values(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await values.Compute(exprs_, rows));
    if (spills()) co_return co_await spilled_->Add(values.all(), rows.rows, rows.weights);
    GRAPHDB_CO_RETURN_IF_ERROR(groups_->Add(values.all(), rows.rows, rows.weights));
    co_return co_await context_.Work(rows.rows);
  }

  size_t bytes() const override { return spills() ? 0 : groups_->bytes(); }
  bool spills() const override { return spilled_ != nullptr; }

  std::unique_ptr<RowConsumer> NewPart(ExecutionContext& task) const override {
    return std::make_unique<Grouping>(task, plan_, /*is_part=*/true);
  }

  bool HasRoomFor(const RowConsumer& part) const override {
    const Groups& groups = *static_cast<const Grouping&>(part).groups_;
    return !may_spill_ || !context_.ShouldSpill(bytes(), groups_->GrowthFor(groups));
  }

  Task<absl::Status> Join(RowConsumer& part) override {
    return groups_->Join(*static_cast<Grouping&>(part).groups_);
  }

  // Ends the input.
  Task<absl::Status> Finish() {
    if (spills()) co_return co_await spilled_->Finish();
    co_return groups_->Complete();
  }

  txn::AsyncOr<bool> Next(Columns* out) {
    if (spills()) co_return co_await spilled_->Next(out);
    const size_t end = std::min<size_t>(groups_->size(), given_ + context_.limits().batch_rows);
    if (given_ == end) co_return false;
    GRAPHDB_CO_RETURN_IF_ERROR(groups_->Give(std::exchange(given_, end), end, out));
    co_return true;
  }

 private:
  ExecutionContext& context_;
  const AggregateNode& plan_;
  std::vector<const Expr*> exprs_;  // the keys, then the arguments of each call
  bool may_spill_;                  // a single group has to fit, except for what DISTINCT remembers
  std::unique_ptr<Groups> groups_;  // null once it spills
  std::unique_ptr<SpilledGroups> spilled_;
  size_t given_ = 0;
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
      GRAPHDB_CO_RETURN_IF_ERROR(co_await groups_.Finish());
    }
    co_return co_await groups_.Next(out);
  }

 private:
  const AggregateNode& plan_;
  std::unique_ptr<Operator> input_;
  Grouping groups_;
  bool started_ = false;
};

}  // namespace

std::unique_ptr<Operator> AggregateNode::Open(ExecutionContext& context) const {
  return std::make_unique<Aggregate>(context, *this);
}
std::string AggregateNode::Describe() const {
  return absl::StrCat(merges ? "MergeAggregates (" : "Aggregate (", keys.size(), " keys, ",
                      calls.size(), " calls)", split != nullptr ? " in parallel" : "");
}

}  // namespace graphdb::cypher
