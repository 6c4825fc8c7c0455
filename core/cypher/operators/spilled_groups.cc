#include "core/cypher/operators/spilled_groups.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/runtime/spill/row_keys.h"

namespace graphdb::cypher {
namespace {

// The key of a known group is this byte and its number. It sorts before those of GroupKeys.
constexpr char kKnownGroup = 0;

// GroupTable::kNoGroup if the group is not known.
uint32_t KnownGroupOf(absl::string_view key) {
  uint32_t group = GroupTable::kNoGroup;
  if (key[0] == kKnownGroup) ByteReader(key.substr(1)).Big32(&group);
  return group;
}

void SetGroupKey(uint32_t group, GroupKeys& keys, size_t row, std::string* key) {
  key->clear();
  if (group == GroupTable::kNoGroup) return keys.Append(row, key);
  key->push_back(kKnownGroup);
  PutBig32(key, group);
}

}  // namespace

SpilledGroups::SpilledGroups(ExecutionContext& context, const AggregateNode& plan,
                             std::unique_ptr<Groups> known, std::unique_ptr<Spill> rows)
    : context_(context),
      plan_(plan),
      lanes_(1),
      known_(std::move(known)),
      direct_charge_(context),
      rows_(std::move(rows)),
      results_(rows_->Sibling()) {
  GRAPHDB_COVER("query.groups_spilled");
  size_t value = 0;
  while (value < plan.keys.size()) lanes_[0].values.push_back(value++);
  for (size_t i = 0; i < plan.calls.size(); ++i) {
    const Expr& call = *plan.calls[i];
    Lane& lane = call.distinct ? lanes_.emplace_back() : lanes_[0];
    lane.calls.push_back(i);
    for (size_t k = 0; k < call.args.size(); ++k) lane.values.push_back(value++);
    // Distinct values come out of their order, which could change the rounding of a sum.
    if (call.distinct ? call.function->name != "count" : KeepsValues(call)) lane.is_direct = false;
  }
  for (Lane& lane : lanes_) lane.waiting.Reset(lane.values.size());
  if (lanes_.size() > 1) distinct_ = rows_->Sibling();
}

Task<absl::Status> SpilledGroups::Add(KeyColumns values, size_t rows,
                                      absl::Span<const int64_t> weights) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Pace());
  if (distinct_ != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await distinct_->Pace());
  Picks groups(rows, GroupTable::kNoGroup);
  if (plan_.keys.empty() || !GRAPHDB_MUTANT("query.spill-knows-groups")) {
    groups = known_->Find(values.first(plan_.keys.size()), rows);
  }
  if (GRAPHDB_MUTANT("query.spill-keeps-weights")) weights = {};
  for (size_t lane = 0; lane < lanes_.size(); ++lane) {
    GRAPHDB_CO_RETURN_IF_ERROR(SpillLane(lane, values, groups, weights));
  }
  added_ += rows;
  co_return Apply(*known_, direct_charge_);
}

absl::Status SpilledGroups::SpillLane(size_t number, KeyColumns values, const Picks& groups,
                                      absl::Span<const int64_t> weights) {
  Lane& lane = lanes_[number];
  std::vector<const Column*> own;
  own.reserve(lane.values.size());
  for (const size_t value : lane.values) own.push_back(values[value]);
  const AggregatedRows rows{groups, own, weights};
  GroupKeys keys(values.first(plan_.keys.size()));
  const auto number_of = [&](size_t row) { return (added_ + row) * lanes_.size() + number; };
  std::string group;
  if (number > 0) {
    GroupKeys distinct(rows.args.first(1));
    std::string key;
    for (const uint32_t row : known_->call(lane.calls[0]).FindUnseen(rows)) {
      SetGroupKey(groups[row], keys, row, &group);
      key.clear();
      PutBytes(&key, group);
      PutVarint64(&key, number);
      distinct.Append(row, &key);
      GRAPHDB_RETURN_IF_ERROR(distinct_->Add(key, number_of(row), own, row));
    }
    return absl::OkStatus();
  }
  Picks direct;
  for (uint32_t row = 0; row < groups.size(); ++row) {
    if (lane.is_direct && groups[row] != GroupTable::kNoGroup) {
      direct.push_back(row);
      continue;
    }
    SetGroupKey(groups[row], keys, row, &group);
    GRAPHDB_RETURN_IF_ERROR(rows_->Add(group, number_of(row), own, row, rows.WeightOf(row)));
  }
  lane.waiting = PickedColumns(own, direct);
  for (const uint32_t row : direct) {
    lane.groups.push_back(groups[row]);
    if (!weights.empty()) lane.waiting.weights.push_back(weights[row]);
  }
  return absl::OkStatus();
}

absl::Status SpilledGroups::Apply(Groups& groups, MemoryCharge& charge) {
  for (Lane& lane : lanes_) {
    if (lane.groups.empty()) continue;
    const std::vector<const Column*> values = AllColumns(lane.waiting);
    size_t at = &lane == lanes_.data() ? plan_.keys.size() : 0;
    for (const size_t call : lane.calls) {
      const KeyColumns args = KeyColumns(values).subspan(at, plan_.calls[call]->args.size());
      GRAPHDB_RETURN_IF_ERROR(
          groups.call(call).AddUnseen({lane.groups, args, lane.waiting.weights}, charge));
      at += args.size();
    }
    lane.waiting.Reset(lane.values.size());
    lane.groups.clear();
  }
  return absl::OkStatus();
}

Task<absl::Status> SpilledGroups::Finish() {
  if (distinct_ != nullptr) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await distinct_->Finish());
    for (size_t i = 0; i < plan_.calls.size(); ++i) known_->call(i).ForgetSeen();
    for (std::string last; distinct_->Valid();) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await distinct_->Pace());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Pace());
      GRAPHDB_CO_RETURN_IF_ERROR(DropRepeats(&last));
    }
  }
  co_return co_await rows_->Finish();
}

absl::Status SpilledGroups::DropRepeats(std::string* last) {
  while (distinct_->Valid() && !distinct_->BatchIsFull()) {
    Lane& lane = lanes_[distinct_->number() % lanes_.size()];
    absl::string_view group;
    ByteReader(distinct_->key()).Bytes(&group);
    if (!distinct_->IsAtNewKey(last)) {
      GRAPHDB_RETURN_IF_ERROR(distinct_->Skip());
    } else if (lane.is_direct && KnownGroupOf(group) != GroupTable::kNoGroup) {
      lane.groups.push_back(KnownGroupOf(group));
      GRAPHDB_RETURN_IF_ERROR(distinct_->Take(&lane.waiting));
    } else {
      GRAPHDB_RETURN_IF_ERROR(distinct_->MoveTo(*rows_, group));
    }
  }
  return Apply(*known_, direct_charge_);
}

absl::Status SpilledGroups::Queue(size_t group) {
  Lane& lane = lanes_[rows_->number() % lanes_.size()];
  lane.groups.push_back(static_cast<uint32_t>(group));
  return rows_->Take(&lane.waiting);
}

txn::AsyncOr<bool> SpilledGroups::Next(Columns* out) {
  if (known_ != nullptr && given_ < known_->size()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await GiveKnown(out));
    co_return true;
  }
  if (known_ != nullptr) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Pace());
    known_.reset();
    direct_charge_.Clear();
    while (rows_->Valid()) GRAPHDB_CO_RETURN_IF_ERROR(co_await CompleteSome());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await results_->Finish());
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await results_->TakeBatch(plan_.width, out));
  co_return out->rows > 0;
}

// After the first batch of rows, it takes only those that complete the last group.
Task<absl::Status> SpilledGroups::GiveKnown(Columns* out) {
  size_t end = std::min<size_t>(known_->size(), given_ + context_.limits().batch_rows);
  const auto has_rows = [&] { return rows_->Valid() && KnownGroupOf(rows_->key()) < end; };
  MemoryCharge charge(context_);
  while (has_rows()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Pace());
    size_t group = 0;
    while (has_rows() && !rows_->BatchIsFull()) {
      group = KnownGroupOf(rows_->key());
      GRAPHDB_CO_RETURN_IF_ERROR(Queue(group));
    }
    if (has_rows()) end = group + 1;
    GRAPHDB_CO_RETURN_IF_ERROR(Apply(*known_, charge));
  }
  co_return known_->Give(std::exchange(given_, end), end, out);
}

// The first row of such a group is of the first lane, and so has its keys.
Task<absl::Status> SpilledGroups::CompleteSome() {
  Groups groups(context_, plan_, /*is_part=*/false);
  MemoryCharge charge(context_);
  std::vector<uint64_t> first_rows;
  std::string last;
  const auto has_rows = [&] {
    return rows_->Valid() && (groups.size() == 0 || rows_->key() == last);
  };
  while (has_rows()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rows_->Pace());
    Picks fresh;
    while (has_rows() && !rows_->BatchIsFull()) {
      if (rows_->IsAtNewKey(&last)) {
        fresh.push_back(static_cast<uint32_t>(lanes_[0].waiting.rows));
        first_rows.push_back(rows_->number());
      }
      GRAPHDB_CO_RETURN_IF_ERROR(Queue(first_rows.size() - 1));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(
        groups.Append(FirstColumns(lanes_[0].waiting, plan_.keys.size()), fresh));
    GRAPHDB_CO_RETURN_IF_ERROR(Apply(groups, charge));
  }
  Columns complete;
  GRAPHDB_CO_RETURN_IF_ERROR(groups.Give(0, groups.size(), &complete));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await results_->Pace());
  const std::vector<const Column*> slots = AllColumns(complete);
  for (size_t group = 0; group < complete.rows; ++group) {
    GRAPHDB_CO_RETURN_IF_ERROR(results_->Add("", first_rows[group], slots, group));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
