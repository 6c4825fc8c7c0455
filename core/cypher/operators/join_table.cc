#include "core/cypher/operators/join_table.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/runtime/spill/row_keys.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kJoinEntryBytes = 28;  // while the table is built

bool HasNullKey(KeyColumns keys, size_t row) {
  return std::ranges::any_of(keys, [row](const Column* key) { return key->IsNull(row); });
}

absl::string_view BytesOfWords(const uint64_t* words, size_t count) {
  return {reinterpret_cast<const char*>(words), count * sizeof(uint64_t)};
}

// The nodes of the second child and their keys, batch by batch.
class JoinedNodes {
 public:
  JoinedNodes(ExecutionContext& context, const HashJoinNode& plan)
      : context_(context), plan_(plan), unshared_(context), input_(plan.OpenChild(context, 1)) {}

  txn::AsyncOr<bool> Next() {
    keys_ = std::make_unique<ComputedColumns>(context_);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(&rows_));
    if (!more) co_return false;
    Column& nodes = rows_[plan_.slot];
    nodes.Pack(context_.image());
    words_.words = nodes.words;
    for (const Datum& node : nodes.datums) words_.words.push_back(node.node()->node.id.value());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys_->Compute(plan_.node_keys, rows_));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(rows_.rows));
    co_return true;
  }

  size_t size() const { return rows_.rows; }
  KeyColumns keys() const { return keys_->all(); }
  const Column& words() const { return words_; }

 private:
  ExecutionContext& context_;
  const HashJoinNode& plan_;
  const ExecutionContext::Unshared unshared_;
  const std::unique_ptr<Operator> input_;
  Columns rows_;
  std::unique_ptr<ComputedColumns> keys_;
  Column words_ = Column::Of(Column::Type::kInteger, 0);
};

// The nodes are numbered before the rows, so they come first under each key.
class SortedJoin {
 public:
  SortedJoin(ExecutionContext& context, const HashJoinNode& plan, Spill& by_key)
      : context_(context), plan_(plan), by_key_(by_key), charge_(context) {}

  Task<absl::Status> AddNodes() {
    for (JoinedNodes nodes(context_, plan_);; first_row_ = added_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await nodes.Next());
      if (!more) co_return absl::OkStatus();
      Columns words;
      words.rows = nodes.size();
      words.slots.push_back(nodes.words());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Add(nodes.keys(), words));
    }
  }

  Task<absl::Status> AddRows(const Columns& rows) {
    ComputedColumns keys(context_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.Compute(plan_.row_keys, rows));
    co_return co_await Add(keys.all(), rows);
  }

  absl::Status MatchBatch(Spill& joined) {
    Columns rows;
    rows.Reset(plan_.width);
    Column matches = Column::Of(Column::Type::kDatum, 0);
    std::vector<uint64_t> numbers;
    while (by_key_.Valid() && !by_key_.BatchIsFull()) {
      if (by_key_.IsAtNewKey(&key_)) {
        nodes_.Reset(1);
        matches_ = Datum();
      }
      if (by_key_.number() < first_row_) {
        GRAPHDB_RETURN_IF_ERROR(by_key_.Take(&nodes_));
      } else if (nodes_.rows == 0) {
        GRAPHDB_RETURN_IF_ERROR(by_key_.Skip());
      } else {
        if (matches_.is_null())
          matches_ = Datum::String(std::string(BytesOfWords(nodes_[0].words.data(), nodes_.rows)));
        matches.datums.push_back(matches_);
        numbers.push_back(by_key_.number());
        GRAPHDB_RETURN_IF_ERROR(by_key_.Take(&rows));
      }
    }
    rows[plan_.slot] = std::move(matches);
    const std::vector<const Column*> slots = AllColumns(rows);
    for (size_t row = 0; row < rows.rows; ++row) {
      GRAPHDB_RETURN_IF_ERROR(joined.Add("", numbers[row], slots, row, rows.WeightOf(row)));
    }
    return charge_.Reach(2 * nodes_.CellBytes());
  }

 private:
  Task<absl::Status> Add(KeyColumns values, const Columns& rows) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await by_key_.Pace());
    const std::vector<const Column*> slots = AllColumns(rows);
    GroupKeys keys(values);
    std::string key;
    for (size_t row = 0; row < rows.rows; ++row) {
      if (HasNullKey(values, row)) continue;
      key.clear();
      keys.Append(row, &key);
      GRAPHDB_CO_RETURN_IF_ERROR(by_key_.Add(key, added_++, slots, row, rows.WeightOf(row)));
    }
    co_return absl::OkStatus();
  }

  ExecutionContext& context_;
  const HashJoinNode& plan_;
  Spill& by_key_;
  uint64_t added_ = 0;
  uint64_t first_row_ = 0;
  std::string key_;
  Columns nodes_;  // with that key
  Datum matches_;  // the same; null until a row needs them
  MemoryCharge charge_;
};

}  // namespace

std::vector<absl::string_view> JoinTable::MatchesOf(KeyColumns row_keys, size_t rows) const {
  Picks groups;
  keys.Find(row_keys, rows, &groups);
  std::vector<absl::string_view> matches(rows);
  for (size_t row = 0; row < rows; ++row) {
    const uint32_t group = groups[row];
    if (group == GroupTable::kNoGroup || HasNullKey(row_keys, row)) continue;
    matches[row] = BytesOfWords(nodes.data() + begins[group], begins[group + 1] - begins[group]);
  }
  return matches;
}

txn::AsyncOr<JoinTableRef> BuildJoinTable(ExecutionContext& context, const HashJoinNode& plan) {
  auto table =
      std::make_shared<JoinTable>(JoinTable{{plan.node_keys.size(), context.image()}, {}, {}});
  MemoryCharge charge(context);
  std::vector<std::pair<uint32_t, uint64_t>> entries;  // group and node
  Picks groups;
  Picks first_rows;
  for (JoinedNodes nodes(context, plan);;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await nodes.Next());
    if (!more) break;
    table->keys.Insert(nodes.keys(), nodes.size(), &groups, &first_rows);
    for (size_t row = 0; row < nodes.size(); ++row)
      entries.emplace_back(groups[row], nodes.words().words[row]);
    GRAPHDB_CO_RETURN_IF_ERROR(
        charge.Reach(table->keys.bytes() + entries.size() * kJoinEntryBytes));
    const size_t growth = table->keys.GrowthFor(nodes.size(), table->keys);
    if (!plan.node_keys.empty() && context.ShouldSpill(charge.bytes(), growth)) co_return nullptr;
  }
  table->begins.resize(table->keys.size() + 1);
  for (const auto& [group, node] : entries) ++table->begins[group];
  std::partial_sum(table->begins.begin(), table->begins.end(), table->begins.begin());
  table->nodes.resize(entries.size());
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    table->nodes[--table->begins[entry->first]] = entry->second;
  }
  co_return table;
}

txn::AsyncOr<JoinTableRef> SharedJoinTable(ExecutionContext& context, const HashJoinNode& plan) {
  const auto known = context.join_tables.find(plan.id);
  if (known != context.join_tables.end() &&
      (known->second != nullptr || context.spilled.refusal.ok())) {
    co_return known->second;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(JoinTableRef table, co_await BuildJoinTable(context, plan));
  if (table != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(context.Charge(table->bytes()));
  context.join_tables[plan.id] = table;
  co_return table;
}

txn::AsyncOr<std::unique_ptr<Spill>> JoinOnDisk(ExecutionContext& context, const HashJoinNode& plan,
                                                Columns rows, Operator& input, Spill& by_key) {
  GRAPHDB_COVER("query.join_spilled");
  SortedJoin join(context, plan, by_key);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await join.AddNodes());
  for (bool more = true; more;) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await join.AddRows(rows));
    GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await input.NextColumns(&rows));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await by_key.Finish());
  std::unique_ptr<Spill> joined = by_key.Sibling();
  while (by_key.Valid()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await by_key.Pace());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await joined->Pace());
    GRAPHDB_CO_RETURN_IF_ERROR(join.MatchBatch(*joined));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await joined->Finish());
  co_return joined;
}

}  // namespace graphdb::cypher
