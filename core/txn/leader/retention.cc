#include "core/txn/leader/retention.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::txn {

void Retention::BeginPeriod() {
  ++periods_;
  samples_.push_back(replica_.newest_issued());
  while (samples_.size() > LongestRetention() + 1u) samples_.pop_front();
  std::erase_if(kept_until_, [this](const auto& kept) { return kept.second < periods_; });
}

void Retention::EndPeriod() {
  if (periods_ % kFloorPeriods == 0) ProposeFloors();
  ProposeCollect();
}

void Retention::KeepAlive(Timestamp start_ts) {
  kept_until_[start_ts] = periods_ + replica_.options().txn_life_periods;
  NoteActivity();
}

// A large backlog is dropped or collected as fast as the log allows, not once per period.
void Retention::OnApplied(const shard::ApplyResult& result) {
  if (result.kind == v1::ShardCommand::kRaiseFloors) more_to_drop_ = result.more_to_drop;
  if (more_to_drop_) DropMore();
  if (result.collected * 4 >= replica_.options().collect_entries_max) ProposeCollect();
}

bool Retention::IsIdle() const {
  const shard::ShardStateView& state = replica_.state();
  const bool collects = state.collect_due != Timestamp() || !state.collect_after.empty();
  return !collects && periods_ > active_period_ + LongestRetention() + 2 * kFloorPeriods;
}

uint32_t Retention::LongestRetention() const {
  return std::max({replica_.options().txn_life_periods, replica_.options().dedupe_retention_periods,
                   replica_.options().version_retention_periods});
}

void Retention::ProposeFloors() {
  const auto sample = [&](uint32_t periods_ago) {
    return samples_.size() > periods_ago ? samples_[samples_.size() - 1 - periods_ago]
                                         : Timestamp();
  };
  Timestamp start = sample(replica_.options().txn_life_periods);
  if (!kept_until_.empty() && !GRAPHDB_MUTANT("rule-T8.kept-alive")) {
    start = std::min(start, kept_until_.begin()->first);
  }
  const Timestamp dedupe = sample(replica_.options().dedupe_retention_periods);
  // Below the start_ts floor in any case.
  Timestamp read = sample(
      std::max(replica_.options().txn_life_periods, replica_.options().version_retention_periods));
  if (replica_.options().read_floor_max != nullptr && !GRAPHDB_MUTANT("rule-B5.keeps-versions")) {
    read = std::min(read, replica_.options().read_floor_max());
  }
  const bool held = replica_.state().versions_held_from != Timestamp() &&
                    replica_.state().versions_held_from <= replica_.state().read_floor;
  const bool collects =
      replica_.state().collect_due != Timestamp() && read > replica_.state().read_floor && !held;
  const bool rises =
      start > replica_.state().start_ts_floor || dedupe > replica_.state().dedupe_floor || collects;
  if (!rises && more_to_drop_) return DropMore();
  if (!rises || proposals_.Contains(floors_proposal_)) return;
  GRAPHDB_COVER("txn.floors_raised");
  v1::ShardCommand command;
  command.mutable_raise_floors()->set_start_ts_floor(start.value());
  command.mutable_raise_floors()->set_dedupe_floor(dedupe.value());
  command.mutable_raise_floors()->set_read_floor(read.value());
  floors_proposal_ = proposals_.Propose(std::move(command), {});
}

// What is left below the floors as they are: to raise them, with each of many entries, would
// take a look at all records each time.
void Retention::DropMore() {
  if (proposals_.Contains(drop_proposal_)) return;
  v1::ShardCommand command;
  command.mutable_raise_floors();
  drop_proposal_ = proposals_.Propose(std::move(command), {});
}

// The next step of a pass over the shard's versions, or the first one where a pass would
// find something: an idle shard proposes nothing.
void Retention::ProposeCollect() {
  const bool due = replica_.state().collect_due != Timestamp() &&
                   replica_.state().collect_due <= replica_.state().read_floor;
  if (!due && replica_.state().collect_after.empty()) return;
  if (proposals_.Contains(collect_proposal_)) return;
  v1::ShardCommand command;
  command.mutable_collect()->set_after_key(replica_.state().collect_after);
  command.mutable_collect()->set_entries_max(replica_.options().collect_entries_max);
  collect_proposal_ = proposals_.Propose(std::move(command), {});
}

}  // namespace graphdb::txn
