// Rows that have become equal, because what told them apart is no longer read, go on as one.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/runtime/columns/group_table.h"

namespace graphdb::cypher {
namespace {

// It keeps at most about so many batches of different rows in its hash table.
constexpr Threshold kBatchesHashedMax{"combine-batches", 128};

// Marks the rows that may differ from the one before them.
void MarkChanges(const Column& column, size_t rows, uint8_t* changes) {
  for (size_t row = 1; row < column.words.size(); ++row) {
    changes[row] |= column.words[row] != column.words[row - 1];
  }
  for (size_t row = 1; row < column.nulls.size(); ++row) {
    changes[row] |= column.nulls[row] != column.nulls[row - 1];
  }
  if (column.type == Column::Type::kDatum) std::fill_n(changes, rows, 1);
}

class Combine : public ColumnOperator {
 public:
  Combine(ExecutionContext& context, const CombineNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    if (given_ == combined_.rows) GRAPHDB_CO_RETURN_IF_ERROR(co_await Fill());
    const size_t end = std::min<size_t>(combined_.rows, given_ + context_.limits().batch_rows);
    out->Reset(plan_.width);
    out->Append(combined_, RowRange(std::exchange(given_, end), end));
    if (plan_.weighs) {
      out->weights.assign(weights_.data() + end - out->rows, weights_.data() + end);
    }
    co_return out->rows > 0;
  }

 private:
  Task<absl::Status> Fill() {
    combined_.Reset(plan_.width);
    weights_.clear();
    given_ = 0;
    charge_.Clear();
    std::optional<GroupTable> table;
    if (plan_.hashes) table.emplace(plan_.kept()->size(), context_.image());
    const size_t enough = context_.limits().batch_rows * (plan_.hashes ? kBatchesHashedMax() : 1);
    size_t value_bytes = 0;
    for (Columns rows;
         !ended_ && 2 * combined_.rows < enough && charge_.bytes() <= context_.buffer_bytes();) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(&rows));
      ended_ = !more;
      if (ended_) break;
      const size_t work = rows.rows;
      GRAPHDB_CO_RETURN_IF_ERROR(Add(rows, table));
      for (const Column& column : rows.slots) value_bytes += column.ValueBytes();
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Reach(combined_.CellBytes() + value_bytes +
                                               (table.has_value() ? table->bytes() : 0)));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
    }
    co_return absl::OkStatus();
  }

  absl::Status Add(Columns& rows, std::optional<GroupTable>& table) {
    const std::vector<int64_t> weights = std::exchange(rows.weights, {});
    std::vector<const Column*> keys;
    for (const int slot : *plan_.kept()) keys.push_back(&rows[slot]);
    // Grouping takes 1 and 1.0 for the same, but later operators do not.
    const bool exact = std::none_of(keys.begin(), keys.end(), [](const Column* key) {
      return key->type == Column::Type::kDatum || key->type == Column::Type::kFloat;
    });
    if (!exact) table.reset();
    if (table.has_value()) {
      table->Insert(keys, rows.rows, &groups_, &first_rows_);
    } else {
      GroupNeighbors(keys, rows.rows);
    }
    combined_.Append(rows, first_rows_, plan_.kept());
    weights_.resize(combined_.rows);
    const bool adds = !weights.empty() && !GRAPHDB_MUTANT("query.combine-adds-weights");
    bool overflows = false;
    for (size_t row = 0; row < rows.rows; ++row) {
      int64_t& sum = weights_[groups_[row]];
      overflows |= __builtin_add_overflow(sum, adds ? weights[row] : 1, &sum);
    }
    return overflows ? TooManyRows() : absl::OkStatus();
  }

  void GroupNeighbors(KeyColumns keys, size_t rows) {
    std::vector<uint8_t> changes(rows);
    changes[0] = 1;
    for (const Column* key : keys) MarkChanges(*key, rows, changes.data());
    groups_.resize(rows);
    first_rows_.resize(rows);
    size_t runs = 0;
    for (uint32_t row = 0; row < rows; ++row) {
      first_rows_[runs] = row;
      runs += changes[row];
      groups_[row] = static_cast<uint32_t>(combined_.rows + runs - 1);
    }
    first_rows_.resize(runs);
  }

  const CombineNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  Columns combined_;
  std::vector<int64_t> weights_;  // of combined_
  size_t given_ = 0;
  bool ended_ = false;
  Picks groups_;
  Picks first_rows_;
};

}  // namespace

std::unique_ptr<Operator> CombineNode::Open(ExecutionContext& context) const {
  if (hidden) return OpenChild(context);
  return std::make_unique<Combine>(context, *this);
}

std::string CombineNode::Describe() const { return hashes ? "Combine by hash" : "Combine"; }

}  // namespace graphdb::cypher
