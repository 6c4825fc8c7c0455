// The part of Applier that queues garbage and removes it (rule L5).
#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/import_target.h"
#include "core/shard/index/build.h"
#include "core/shard/unique_keys.h"
#include "core/storage/collect.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

// A walk reads this many versions for the cost of one item, which needs a seek.
constexpr size_t kVersionsWalkedPerItem = 8;

}  // namespace

// Writes come with rising timestamps, so the state is not written for each of them.
void Applier::NoteCollectDue(Timestamp floor) {
  if (state_.collect_due() != 0 && state_.collect_due() <= floor.value()) return;
  state_.set_collect_due(floor.value());
  PutState();
}

absl::Status Applier::NoteClientWrite(absl::string_view key, Timestamp ts, bool tombstone,
                                      bool adds) {
  if (!HasGarbageQueue()) {
    NoteCollectDue(ts);
    return absl::OkStatus();
  }
  if (!tombstone && !key_sets_.IsObsolete(key)) {
    if (adds) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const bool left, LeaveToWalk(key));
    if (left) return absl::OkStatus();
  }
  if (!GRAPHDB_MUTANT("rule-L5.queues-commits")) garbage_.push_back({std::string(key), ts});
  return absl::OkStatus();
}

// A build writes its keys without reading them, and nearly all are new. The exceptions are those
// of clients and of repeated pages. Under cluster version 10, one walk finds them for less than a
// seek or an item for each.
absl::StatusOr<bool> Applier::LeaveToWalk(absl::string_view key) {
  if (!storage::IsUniqueKey(key) || FeaturesOf(state_).whole_builds) return false;
  GRAPHDB_ASSIGN_OR_RETURN(const StoredKeySets* const sets, key_sets_.Get());
  if (!sets->IsBeingBuilt(GenerationOfKey(key))) return false;
  if (!std::exchange(key_walk_scheduled_, true)) {
    ScheduleWalk(/*elements=*/false, &state_);
    PutState();
  }
  return true;
}

void Applier::NoteObsoleteKeys() {
  if (!HasGarbageQueue()) return NoteCollectDue(Timestamp(1));
  if (!DropsKeys(state_)) ScheduleWalk(/*elements=*/false, &state_);
}

absl::Status Applier::QueueGarbage(LogIndex index, v1::ShardCommand::BodyCase kind) {
  if (!HasGarbageQueue()) return absl::OkStatus();
  // Imports and migrations copy versions in any order, and do not say which of them are creations.
  if (kind == v1::ShardCommand::kControl && !GRAPHDB_MUTANT("rule-L5.queues-copies")) {
    GRAPHDB_ASSIGN_OR_RETURN(garbage_, storage::FindGarbageItems(reader_, *batch_));
  }
  if (garbage_.empty()) return absl::OkStatus();
  result_->queued = garbage_.size();
  const LogIndex returned_by = kind == v1::ShardCommand::kCollect ? index : LogIndex();
  GarbageQueue queue(shard_, reader_, &state_, batch_);
  if (queue.Add(std::exchange(garbage_, {}), returned_by)) PutState();
  return absl::OkStatus();
}

absl::StatusOr<storage::CollectStep> Applier::Walk(const storage::CollectOptions& options) {
  std::vector<storage::KeyRange> ranges;
  if (state_.collection().walk() != v1::CollectionState::UNIQUE_KEYS) {
    ranges = VersionRanges(slots_);
  }
  for (const storage::SlotRange& span : slots_.ranges()) {
    ranges.push_back(storage::LogicalRange(storage::Tag::kUniqueKey, span));
  }
  return storage::CollectVersions(reader_, ranges, state_.collect_after(), options, batch_);
}

// Below cluster version 10, passes over the whole shard follow each other.
absl::Status Applier::CollectByPass(const storage::CollectOptions& options) {
  GRAPHDB_ASSIGN_OR_RETURN(storage::CollectStep step, Walk(options));
  // A pass finds anew what is left to do.
  if (state_.collect_after().empty()) state_.clear_collect_due();
  state_.set_collect_after(std::move(step.after));
  if (step.due != kMaxTimestamp) NoteCollectDue(step.due);
  result_->collected = step.collected;
  return absl::OkStatus();
}

absl::Status Applier::CollectByQueue(storage::CollectOptions options) {
  GRAPHDB_ASSIGN_OR_RETURN(
      std::vector<storage::GarbageItem> items,
      GarbageQueue(shard_, reader_, &state_, batch_).Take(options.floor, options.entries_max));
  storage::CollectStep step;
  if (!items.empty()) {
    GRAPHDB_COVER("shard.garbage_taken");
    result_->collect_cost = items.size();
    GRAPHDB_RETURN_IF_ERROR(key_sets_.SortOutItems(options.floor, &items, &garbage_));
    GRAPHDB_ASSIGN_OR_RETURN(step,
                             storage::CollectItems(reader_, std::move(items), options, batch_));
  } else if (state_.collection().walk() != v1::CollectionState::NONE) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool waits, key_sets_.HoldsWalkBack());
    if (waits) return absl::OkStatus();
    GRAPHDB_COVER("shard.garbage_walked");
    result_->collect_cost = options.entries_max;
    options.entries_max *= kVersionsWalkedPerItem;
    GRAPHDB_ASSIGN_OR_RETURN(step, Walk(options));
    if (step.after.empty()) state_.mutable_collection()->clear_walk();
    state_.set_collect_after(std::move(step.after));
  }
  if (!GRAPHDB_MUTANT("rule-L5.queues-what-is-left")) {
    absl::c_move(step.left, std::back_inserter(garbage_));
  }
  result_->collected = step.collected;
  return absl::OkStatus();
}

absl::Status Applier::Collect(const v1::Collect& collect) {
  if (collect.entries_max() == 0) return absl::DataLossError("collect: entries_max is 0");
  if (collect.after_key() != state_.collect_after()) {
    GRAPHDB_COVER("shard.collect_came_late");
    return absl::OkStatus();
  }
  // Imported versions arrive in any order, and reads still need the versions below them.
  if (state_.import().copying() && !GRAPHDB_MUTANT("rule-M1.import-collects-nothing")) {
    return absl::OkStatus();
  }
  // The load of an open part would bring back the entries of what is removed (rule X1).
  if (FindOpenPart(state_.indexes()) != nullptr && !GRAPHDB_MUTANT("rule-X1.part-keeps-versions")) {
    return absl::OkStatus();
  }
  storage::CollectOptions options;
  options.is_obsolete = [this](absl::string_view key) { return key_sets_.IsObsolete(key); };
  // A blank may be the only write that reveals a late copy of its prepare. Any other write of an
  // obsolete key is refused anyway.
  options.keeps_recent_blanks = HasGarbageQueue() && !GRAPHDB_MUTANT("rule-T1.late-copy-of-blanks");
  options.floor = Timestamp(state_.read_floor());
  if (GRAPHDB_MUTANT("rule-L5.collect-above-floor")) options.floor = kMaxTimestamp;
  options.entries_max = collect.entries_max();
  GRAPHDB_RETURN_IF_ERROR(HasGarbageQueue() ? CollectByQueue(options) : CollectByPass(options));
  PutState();
  if (result_->collected > 0) GRAPHDB_COVER("shard.versions_collected");
  return absl::OkStatus();
}

}  // namespace graphdb::shard
