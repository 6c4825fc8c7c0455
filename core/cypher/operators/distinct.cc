// DISTINCT. When memory runs short, the set of rows stops growing. The rows that are not in it are
// sorted on disk by their values, and the first of each kind are sorted back into their order.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/parallel.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/spill/row_keys.h"
#include "core/cypher/runtime/spill/spill.h"

namespace graphdb::cypher {
namespace {

// The first of each set of equal rows.
class DistinctRows : public RowConsumer {
 public:
  DistinctRows(ExecutionContext& context, const DistinctNode& plan)
      : context_(context),
        plan_(plan),
        seen_(plan.columns, context.image()),
        seen_charge_(context),
        charge_(context) {}

  // Leaves the rows that it has not seen before, unless it spills them.
  Task<absl::Status> DropSeen(Columns& rows) {
    if (!spills() && context_.ShouldSpill(bytes(), seen_.GrowthFor(rows.rows, seen_))) {
      spill_ = co_await Spill::Begin(context_);
    }
    if (spills()) co_return co_await SpillUnseen(rows);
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

  size_t bytes() const override { return seen_charge_.bytes() + charge_.bytes(); }
  bool spills() const override { return spill_ != nullptr; }

  // Ends the input.
  Task<absl::Status> Finish() {
    if (!spills()) co_return absl::OkStatus();
    GRAPHDB_COVER("query.distinct_spilled");
    const std::unique_ptr<Spill> by_value = std::exchange(spill_, spill_->Sibling());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await by_value->Finish());
    seen_ = GroupTable(plan_.columns, context_.image());
    seen_charge_.Clear();
    for (std::string last; by_value->Valid();) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await by_value->Pace());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await spill_->Pace());
      while (by_value->Valid() && !by_value->BatchIsFull()) {
        GRAPHDB_CO_RETURN_IF_ERROR(by_value->IsAtNewKey(&last) ? by_value->MoveTo(*spill_, "")
                                                               : by_value->Skip());
      }
    }
    co_return co_await spill_->Finish();
  }

  // The rows that Add has kept, and then the spilled ones.
  txn::AsyncOr<bool> Next(Columns* out) {
    if (given_ < kept_.size()) {
      *out = std::move(kept_[given_++]);
      co_return true;
    }
    if (!spills()) co_return false;
    charge_.Clear();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await spill_->TakeBatch(plan_.width, out));
    co_return out->rows > 0;
  }

 private:
  Task<absl::Status> SpillUnseen(Columns& rows) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await spill_->Pace());
    const std::vector<const Column*> slots = AllColumns(rows);
    const KeyColumns values = KeyColumns(slots).first(plan_.columns);
    seen_.Find(values, rows.rows, &groups_);
    GroupKeys keys(values);
    std::string key;
    for (size_t row = 0; row < rows.rows; ++row) {
      if (groups_[row] != GroupTable::kNoGroup) continue;
      key.clear();
      keys.Append(row, &key);
      GRAPHDB_CO_RETURN_IF_ERROR(spill_->Add(key, spilled_rows_++, slots, row));
    }
    rows.Reset(plan_.width);
    co_return absl::OkStatus();
  }

  ExecutionContext& context_;
  const DistinctNode& plan_;
  GroupTable seen_;
  MemoryCharge seen_charge_;
  MemoryCharge charge_;
  std::vector<Columns> kept_;
  Picks groups_;
  Picks first_rows_;
  size_t given_ = 0;  // of kept_
  std::unique_ptr<Spill> spill_;
  uint64_t spilled_rows_ = 0;
};

// Without a split, it gives rows as they come.
class Distinct : public ColumnOperator {
 public:
  Distinct(ExecutionContext& context, const DistinctNode& plan)
      : ColumnOperator(context), plan_(plan), rows_(context, plan) {
    if (plan.split == nullptr) input_ = plan.OpenChild(context);
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    while (input_ != nullptr && !finished_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(out));
      if (!more) break;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_.DropSeen(*out));
      if (out->rows > 0) co_return true;
    }
    if (!std::exchange(finished_, true)) {
      if (input_ == nullptr)
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Consume(context_, plan_, nullptr, rows_));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_.Finish());
    }
    co_return co_await rows_.Next(out);
  }

 private:
  const DistinctNode& plan_;
  std::unique_ptr<Operator> input_;
  DistinctRows rows_;
  bool finished_ = false;
};

}  // namespace

std::unique_ptr<Operator> DistinctNode::Open(ExecutionContext& context) const {
  return std::make_unique<Distinct>(context, *this);
}
std::string DistinctNode::Describe() const {
  return split != nullptr ? "Distinct in parallel" : "Distinct";
}

}  // namespace graphdb::cypher
