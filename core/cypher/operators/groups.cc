#include "core/cypher/operators/groups.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

Column ColumnOfGroups(const Picks& groups) {
  Column column = Column::Of(Column::Type::kInteger, 0);
  column.words.assign(groups.begin(), groups.end());
  return column;
}

}  // namespace

AggregatingCall::AggregatingCall(ExecutionContext& context, const Expr& call, bool merges,
                                 bool is_part)
    : context_(context),
      call_(call),
      defers_(is_part && call.distinct && !GRAPHDB_MUTANT("query.distinct-across-tasks")),
      aggregator_(merges ? NewMerger(call) : NewAggregator(call)),
      seen_charge_(context),
      charge_(context) {
  if (call.distinct) seen_.emplace(2, context.image());
}

absl::Status AggregatingCall::Add(const AggregatedRows& rows) {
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

Task<absl::Status> AggregatingCall::JoinDeferred(AggregatingCall& part, const Picks& groups) {
  for (Fresh& fresh : part.deferred_) {
    for (uint32_t& group : fresh.groups) group = groups[group];
    const std::vector<const Column*> args = FirstColumns(fresh.args, fresh.args.slots.size());
    GRAPHDB_CO_RETURN_IF_ERROR(Add({fresh.groups, args, {}}));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(fresh.groups.size()));
  }
  co_return absl::OkStatus();
}

absl::Status AggregatingCall::Finish(size_t begin, size_t end, Columns* out) {
  Column& results = (*out)[call_.slot] = Column::Of(Column::Type::kDatum, end - begin);
  for (size_t group = begin; group < end; ++group) {
    absl::StatusOr<Datum> result = aggregator_->Finish(group);
    if (!result.ok()) return AtCall(result.status());
    results.datums[group - begin] = *std::move(result);
  }
  results.Pack(context_.image());
  return absl::OkStatus();
}

Picks AggregatingCall::Unseen(const AggregatedRows& rows) {
  // The whole looks again, so a part that finds few repeats does not look any further.
  if (defers_ && tested_ >= 2 * context_.limits().batch_rows && 4 * seen_->size() > 3 * tested_) {
    return RowRange(0, rows.groups.size());
  }
  const Column groups = ColumnOfGroups(rows.groups);
  Picks pairs;
  Picks first_rows;
  seen_->Insert({&groups, rows.args[0]}, rows.groups.size(), &pairs, &first_rows);
  tested_ += rows.groups.size();
  return first_rows;
}

absl::Status AggregatingCall::AtCall(const absl::Status& status) const {
  return status.ok() ? status : WithOffset(status, call_.begin);
}

Picks AggregatingCall::FindUnseen(const AggregatedRows& rows) const {
  const Column groups = ColumnOfGroups(rows.groups);
  Picks pairs;
  seen_->Find({&groups, rows.args[0]}, rows.groups.size(), &pairs);
  Picks unseen = RowRange(0, pairs.size());
  std::erase_if(unseen, [&pairs](uint32_t row) { return pairs[row] != GroupTable::kNoGroup; });
  return unseen;
}

size_t AggregatingCall::GrowthFor(size_t rows) const {
  return seen_.has_value() ? seen_->GrowthFor(rows, *seen_) : 0;
}

size_t AggregatingCall::GrowthFor(const AggregatingCall& part) const {
  if (!seen_.has_value() || !part.seen_.has_value()) return 0;
  size_t rows = 0;
  for (const Fresh& fresh : part.deferred_) rows += fresh.groups.size();
  return seen_->GrowthFor(rows, *part.seen_);
}

void AggregatingCall::ForgetSeen() {
  seen_.reset();
  seen_charge_.Clear();
}

Groups::Groups(ExecutionContext& context, const AggregateNode& plan, bool is_part)
    : context_(context), plan_(plan), table_(plan.keys.size(), context.image()), charge_(context) {
  keys_.Reset(plan.keys.size());
  for (const Expr* call : plan.calls) {
    calls_.push_back(std::make_unique<AggregatingCall>(context, *call, plan.merges, is_part));
  }
}

absl::Status Groups::Add(KeyColumns values, size_t rows, absl::Span<const int64_t> weights) {
  size_t at = plan_.keys.size();
  GRAPHDB_RETURN_IF_ERROR(FindGroups(values.first(at), rows));
  for (size_t i = 0; i < calls_.size(); ++i) {
    const KeyColumns args = values.subspan(at, plan_.calls[i]->args.size());
    GRAPHDB_RETURN_IF_ERROR(calls_[i]->Add({groups_, args, weights}));
    at += args.size();
  }
  return absl::OkStatus();
}

Task<absl::Status> Groups::Join(Groups& part) {
  Picks all_groups;
  for (size_t first = 0; first < part.size(); first = all_groups.size()) {
    const size_t end = std::min<size_t>(part.size(), first + context_.limits().batch_rows);
    const Columns keys = PickedColumns(AllColumns(part.keys_), RowRange(first, end));
    GRAPHDB_CO_RETURN_IF_ERROR(FindGroups(AllColumns(keys), keys.rows));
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

absl::Status Groups::Give(size_t begin, size_t end, Columns* out) {
  *out = PickedColumns(AllColumns(keys_), RowRange(begin, end));
  out->slots.resize(plan_.width);
  for (const auto& call : calls_) GRAPHDB_RETURN_IF_ERROR(call->Finish(begin, end, out));
  return absl::OkStatus();
}

size_t Groups::bytes() const {
  size_t total = charge_.bytes();
  for (const auto& call : calls_) total += call->bytes();
  return total;
}

size_t Groups::GrowthFor(size_t rows) const {
  size_t growth = plan_.keys.empty() ? 0 : table_.GrowthFor(rows, table_);
  for (const auto& call : calls_) growth += call->GrowthFor(rows);
  return growth;
}

size_t Groups::GrowthFor(const Groups& part) const {
  size_t growth = table_.GrowthFor(part.size(), part.table_);
  for (size_t i = 0; i < calls_.size(); ++i) growth += calls_[i]->GrowthFor(*part.calls_[i]);
  return growth;
}

Picks Groups::Find(KeyColumns keys, size_t rows) const {
  Picks groups(rows);
  if (!keys.empty()) table_.Find(keys, rows, &groups);
  return groups;
}

absl::Status Groups::Append(KeyColumns keys, const Picks& picks) {
  if (picks.empty()) return absl::OkStatus();
  const Columns fresh = PickedColumns(keys, picks);
  keys_.Append(fresh, RowRange(0, fresh.rows));
  for (const Column& key : fresh.slots) value_bytes_ += key.ValueBytes();
  GRAPHDB_RETURN_IF_ERROR(charge_.Reach(table_.bytes() + keys_.CellBytes() + value_bytes_));
  for (const auto& call : calls_) GRAPHDB_RETURN_IF_ERROR(call->Grow(size()));
  return absl::OkStatus();
}

absl::Status Groups::FindGroups(KeyColumns keys, size_t rows) {
  if (plan_.keys.empty()) {
    groups_.resize(rows);
    return size() == 0 ? Append(keys, {0}) : absl::OkStatus();
  }
  if (rows == 0) return absl::OkStatus();
  table_.Insert(keys, rows, &groups_, &first_rows_);
  return Append(keys, first_rows_);
}

}  // namespace graphdb::cypher
