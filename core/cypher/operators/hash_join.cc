#include "core/cypher/operators/hash_join.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/runtime/columns/group_table.h"

namespace graphdb::cypher {

struct JoinTable {
  GroupTable keys;
  Picks begins;  // of the nodes of each group, and of none after the last
  std::vector<image::Number> nodes;
};

namespace {

class HashJoin : public ColumnOperator {
 public:
  HashJoin(ExecutionContext& context, const HashJoinNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)), held_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    Picks picks;
    Column nodes = Column::Of(Column::Type::kNode, 0, context_.image());
    while (picks.empty()) {
      if (row_ == groups_.size()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
        GRAPHDB_CO_RETURN_IF_ERROR(co_await Probe());
      }
      Match(&picks, &nodes.words);
    }
    out->Reset(plan_.width);
    out->Append(rows_, picks, plan_.kept());
    (*out)[plan_.slot] = std::move(nodes);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows));
    co_return true;
  }

 private:
  // As in a filter, a key can fail only if there is a node to compare it with.
  Task<absl::Status> Probe() {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await BuildJoinTable(context_, plan_));
    table_ = context_.join_tables.at(plan_.id).get();
    row_ = 0;
    groups_.assign(rows_.rows, GroupTable::kNoGroup);
    if (table_->nodes.empty()) co_return absl::OkStatus();
    ComputedColumns keys(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.Compute(plan_.row_keys, rows_));
    table_->keys.Find(keys.all(), rows_.rows, &groups_);
    for (const Column* key : keys.all()) {
      for (size_t row = 0; row < rows_.rows; ++row) {
        if (key->IsNull(row)) groups_[row] = GroupTable::kNoGroup;
      }
    }
    co_return co_await context_.Work(rows_.rows);
  }

  void Match(Picks* picks, std::vector<uint64_t>* nodes) {
    const size_t room = context_.limits().batch_rows;
    for (; row_ < groups_.size(); ++row_, given_ = 0) {
      if (groups_[row_] == GroupTable::kNoGroup) continue;
      const size_t begin = table_->begins[groups_[row_]] + given_;
      const size_t left = table_->begins[groups_[row_] + 1] - begin;
      const size_t taken = std::min(left, room - picks->size());
      picks->insert(picks->end(), taken, static_cast<uint32_t>(row_));
      nodes->insert(nodes->end(), table_->nodes.data() + begin,
                    table_->nodes.data() + begin + taken);
      given_ += taken;
      if (taken < left) return;
    }
  }

  const HashJoinNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  const JoinTable* table_ = nullptr;
  Columns rows_;
  Picks groups_;  // of each row
  size_t row_ = 0;
  size_t given_ = 0;  // of its nodes
};

}  // namespace

Task<absl::Status> BuildJoinTable(ExecutionContext& context, const HashJoinNode& plan) {
  if (context.join_tables.contains(plan.id)) co_return absl::OkStatus();
  auto table =
      std::make_shared<JoinTable>(JoinTable{{plan.node_keys.size(), context.image()}, {}, {}});
  const std::unique_ptr<Operator> input = plan.OpenChild(context, 1);
  MemoryCharge charge(context);
  std::vector<std::pair<uint32_t, image::Number>> entries;  // group and node
  Picks groups;
  Picks first_rows;
  for (Columns rows;;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input->NextColumns(&rows));
    if (!more) break;
    rows[plan.slot].Pack(context.image());
    ComputedColumns keys(context);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.Compute(plan.node_keys, rows));
    table->keys.Insert(keys.all(), rows.rows, &groups, &first_rows);
    for (size_t row = 0; row < rows.rows; ++row) {
      entries.emplace_back(groups[row], rows[plan.slot].Number(row));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(charge.Reach(table->keys.bytes() + entries.size() * 16));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context.Work(rows.rows));
  }
  table->begins.resize(table->keys.size() + 1);
  for (const auto& [group, node] : entries) ++table->begins[group];
  std::partial_sum(table->begins.begin(), table->begins.end(), table->begins.begin());
  table->nodes.resize(entries.size());
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    table->nodes[--table->begins[entry->first]] = entry->second;
  }
  charge.Clear();
  GRAPHDB_CO_RETURN_IF_ERROR(context.Charge(
      table->keys.bytes() + (table->begins.size() + entries.size()) * sizeof(uint32_t)));
  context.join_tables[plan.id] = std::move(table);
  co_return absl::OkStatus();
}

std::unique_ptr<Operator> HashJoinNode::Open(ExecutionContext& context) const {
  return std::make_unique<HashJoin>(context, *this);
}

std::string HashJoinNode::Describe() const {
  return row_keys.empty() ? "CartesianProduct"
                          : absl::StrCat("HashJoin (", row_keys.size(), " keys)");
}

}  // namespace graphdb::cypher
