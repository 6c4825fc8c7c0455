// A join by equal values, or a cartesian product.
#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/join_table.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"

namespace graphdb::cypher {
namespace {

class HashJoin : public ColumnOperator {
 public:
  HashJoin(ExecutionContext& context, const HashJoinNode& plan)
      : ColumnOperator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        table_charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    Picks picks;
    Column nodes;
    while (picks.empty()) {
      if (row_ == matches_.size()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Advance());
        if (!more) co_return false;
      }
      nodes = Column::Of(Column::Type::kNode, 0, context_.image());
      Match(&picks, &nodes.words);
      if (context_.image() == nullptr) nodes = RecordsOf(nodes.words, &picks);
    }
    out->Reset(plan_.width);
    out->Append(rows_, picks, plan_.kept());
    (*out)[plan_.slot] = std::move(nodes);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows));
    co_return true;
  }

 private:
  // To the next rows and their matches.
  txn::AsyncOr<bool> Advance() {
    row_ = 0;
    if (joined_ == nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
      if (!more) co_return false;
      while (table_ == nullptr && joined_ == nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await Build());
    }
    if (joined_ == nullptr) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Probe());
      co_return true;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await joined_->TakeBatch(plan_.width, &rows_));
    matches_.clear();
    for (const Datum& words : rows_[plan_.slot].datums) matches_.emplace_back(words.string());
    co_return rows_.rows > 0;
  }

  // Has to be repeated if the node turns out to have no room for a spill.
  Task<absl::Status> Build() {
    if (context_.image() != nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(table_, co_await SharedJoinTable(context_, plan_));
    } else {
      GRAPHDB_COVER("query.join_on_shards");
      GRAPHDB_CO_ASSIGN_OR_RETURN(table_, co_await BuildJoinTable(context_, plan_));
      if (table_ != nullptr) co_return table_charge_.Add(table_->bytes());
    }
    if (table_ != nullptr) co_return absl::OkStatus();
    const std::unique_ptr<Spill> spill = co_await Spill::Begin(context_);
    if (spill == nullptr) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        joined_, co_await JoinOnDisk(context_, plan_, std::move(rows_), *input_, *spill));
    co_return absl::OkStatus();
  }

  // As in a filter, a key can fail only if there is a node to compare it with.
  Task<absl::Status> Probe() {
    matches_.clear();
    if (table_->nodes.empty()) co_return absl::OkStatus();
    ComputedColumns keys(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.Compute(plan_.row_keys, rows_));
    matches_ = table_->MatchesOf(keys.all(), rows_.rows);
    co_return co_await context_.Work(rows_.rows);
  }

  void Match(Picks* picks, std::vector<uint64_t>* nodes) {
    const size_t room = context_.limits().batch_rows;
    for (; row_ < matches_.size() && picks->size() < room; ++row_) {
      absl::string_view& left = matches_[row_];
      if (left.empty()) continue;
      const size_t taken = std::min(left.size() / sizeof(uint64_t), room - picks->size());
      picks->insert(picks->end(), taken, static_cast<uint32_t>(row_));
      nodes->resize(picks->size());
      std::memcpy(nodes->data() + (nodes->size() - taken), left.data(), taken * sizeof(uint64_t));
      left.remove_prefix(taken * sizeof(uint64_t));
      if (!left.empty()) return;
    }
  }

  // Leaves out the nodes that the statement has deleted.
  Column RecordsOf(const std::vector<uint64_t>& ids, Picks* picks) {
    Column nodes = Column::Of(Column::Type::kDatum, 0);
    for (size_t i = 0; i < ids.size(); ++i) {
      NodeRef node = context_.NodeById(ElementId(ids[i]));
      if (node->deleted) continue;
      (*picks)[nodes.datums.size()] = (*picks)[i];
      nodes.datums.push_back(Datum::Node(std::move(node)));
    }
    picks->resize(nodes.datums.size());
    return nodes;
  }

  const HashJoinNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  MemoryCharge table_charge_;
  JoinTableRef table_;
  std::unique_ptr<Spill> joined_;  // instead of the table and the input
  Columns rows_;
  std::vector<absl::string_view> matches_;  // of each row, that have not been given
  size_t row_ = 0;
};

}  // namespace

std::unique_ptr<Operator> HashJoinNode::Open(ExecutionContext& context) const {
  return std::make_unique<HashJoin>(context, *this);
}

std::string HashJoinNode::Describe() const {
  return row_keys.empty() ? "CartesianProduct"
                          : absl::StrCat("HashJoin (", row_keys.size(), " keys)");
}

}  // namespace graphdb::cypher
