// Ownership, floors and collection: the part of Applier that keeps the shard's own state.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/import_target.h"
#include "core/shard/index/build.h"
#include "core/shard/index/journal.h"
#include "core/shard/live_side.h"
#include "core/shard/unique_keys.h"
#include "core/storage/collect.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {

void Applier::PutState() {
  batch_->Put(StateKey(shard_), EncodeRecord(state_));
  result_->state_changed = true;
}

absl::Status Applier::SetVersion(uint32_t version) {
  if (version <= state_.cluster_version()) return absl::OkStatus();
  GRAPHDB_COVER("shard.cluster_version_switched");
  const auto reaches = [&](uint32_t step) {
    return VersionOf(state_.cluster_version()) < step && step <= version;
  };
  if (reaches(kIndexClusterVersion)) {
    AddLabelIndex(state_.mutable_indexes());
    GRAPHDB_RETURN_IF_ERROR(SummarizePrepared());
  }
  if (reaches(kMigrationClusterVersion)) {
    GRAPHDB_RETURN_IF_ERROR(NoteEarlierWrites());
    // Restored deltas leave old versions and tombstones that no entry of this log has written.
    // One pass of the collector finds out when they can be removed.
    for (const storage::KeyRange& range : VersionRanges(slots_)) {
      const std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
      if (it->Valid()) NoteCollectDue(Timestamp(1));
      GRAPHDB_RETURN_IF_ERROR(it->status());
    }
  }
  if (reaches(kIntegrityClusterVersion) && state_.live().role().mode() == v1::LIVE_FOLLOWER &&
      state_.live().through() != 0) {
    state_.mutable_live()->set_stored_earlier(true);
  }
  state_.set_cluster_version(version);
  PutState();
  return absl::OkStatus();
}

// What the test-only format does otherwise than version 1. It goes by the version that this
// shard's log has switched to: the program that applies the command may know more.
void Applier::CountInTestFormat() {
  const bool by_program = GRAPHDB_MUTANT("upgrade.by-program");
  if ((by_program ? newest_ : VersionOf(state_.cluster_version())) < kTestClusterVersion) return;
  state_.set_test_commands(state_.test_commands() + 1);
  PutState();
}

absl::Status Applier::Adopt(const v1::Adopt& adopt) {
  for (const v1::SlotRange& range : adopt.slots()) {
    if (range.first() > range.last() || range.last() >= kSlotCount) {
      return absl::DataLossError("adopt: slots out of range");
    }
  }
  // Idempotent: several leaders may propose the founding one.
  if (adopt.epoch() <= state_.epoch()) return absl::OkStatus();
  state_.set_epoch(adopt.epoch());
  *state_.mutable_slots() = adopt.slots();
  PutState();
  return absl::OkStatus();
}

// The start of the oldest transaction that is undecided or unresolved here.
absl::StatusOr<Timestamp> Applier::OldestOpen() const {
  Timestamp oldest = kMaxTimestamp;
  const storage::KeyRange prepared = PreparedRange(shard_);
  std::unique_ptr<env::KvIterator> it = reader_.Iterate(prepared.begin, prepared.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                             DecodeRecord<v1::PreparedRecord>("prepared", it->value()));
    oldest = std::min(oldest, Timestamp(record.txn().start_ts()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  for (const storage::SlotRange& span : slots_.ranges()) {
    const storage::KeyRange records = storage::SlotKeyRange(storage::Tag::kTxnRecord, span);
    it = reader_.Iterate(records.begin, records.end);
    for (; it->Valid(); it->Next()) {
      GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                               DecodeRecord<v1::TxnRecord>("transaction record", it->value()));
      if (!record.finished()) oldest = std::min(oldest, Timestamp(record.txn().start_ts()));
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return oldest;
}

absl::Status Applier::RaiseFloors(const v1::RaiseFloors& floors) {
  // What is open holds the floor down: below it nothing is undecided, and no
  // participant still needs the record (rule T6). To find it takes a look at all records.
  if (floors.start_ts_floor() > state_.start_ts_floor()) {
    GRAPHDB_ASSIGN_OR_RETURN(const Timestamp oldest, OldestOpen());
    const uint64_t start = std::min(floors.start_ts_floor(), oldest.value());
    state_.set_start_ts_floor(std::max(state_.start_ts_floor(), start));
  }
  // A dedupe record outlives every transaction that could meet it.
  const uint64_t dedupe = std::min(floors.dedupe_floor(), state_.start_ts_floor());
  state_.set_dedupe_floor(std::max(state_.dedupe_floor(), dedupe));
  // Whoever may still commit here started at or above the read floor: what a collection
  // takes away can't hide a conflict from it (rule T1).
  uint64_t read = std::min(floors.read_floor(), state_.start_ts_floor());
  const uint64_t held = state_.changes().versions_from();
  if (held != 0 && !GRAPHDB_MUTANT("rule-C3.keeps-versions")) read = std::min(read, held);
  read = std::min(read, ReadFloorLimit(state_));
  state_.set_read_floor(std::max(state_.read_floor(), read));
  if (state_.has_indexes()) {
    GRAPHDB_ASSIGN_OR_RETURN(result_->more_to_drop,
                             TrimJournal(reader_, shard_, Timestamp(state_.start_ts_floor()),
                                         pages_.records_dropped, state_.mutable_indexes(), batch_));
  }
  PutState();
  GRAPHDB_RETURN_IF_ERROR(DropFinishedRecords());
  return DropRequests();
}

// Writes come with rising timestamps, so that the state is written once for each pass and
// not for each write.
void Applier::NoteCollectDue(Timestamp floor) {
  if (state_.collect_due() != 0 && state_.collect_due() <= floor.value()) return;
  state_.set_collect_due(floor.value());
  PutState();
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
  std::vector<storage::KeyRange> ranges = VersionRanges(slots_);
  for (const storage::SlotRange& span : slots_.ranges()) {
    ranges.push_back(storage::LogicalRange(storage::Tag::kUniqueKey, span));
  }
  storage::CollectOptions options;
  options.is_obsolete = [this](absl::string_view key) {
    return storage::IsUniqueKey(key) && !VouchesFor(state_.indexes(), GenerationOfKey(key));
  };
  options.floor = Timestamp(state_.read_floor());
  if (GRAPHDB_MUTANT("rule-L5.collect-above-floor")) options.floor = kMaxTimestamp;
  options.entries_max = collect.entries_max();
  GRAPHDB_ASSIGN_OR_RETURN(
      storage::CollectStep step,
      storage::CollectVersions(reader_, ranges, collect.after_key(), options, batch_));
  // A pass finds anew what is left to do.
  if (collect.after_key().empty()) state_.clear_collect_due();
  state_.set_collect_after(std::move(step.after));
  if (step.due != kMaxTimestamp) NoteCollectDue(step.due);
  PutState();
  if (step.collected > 0) GRAPHDB_COVER("shard.versions_collected");
  result_->collected = step.collected;
  return absl::OkStatus();
}

absl::Status Applier::DropFinishedRecords() {
  size_t dropped = 0;
  for (const storage::SlotRange& span : slots_.ranges()) {
    const storage::KeyRange records = storage::SlotKeyRange(storage::Tag::kTxnRecord, span);
    std::unique_ptr<env::KvIterator> it = reader_.Iterate(records.begin, records.end);
    for (; it->Valid() && dropped < pages_.records_dropped; it->Next()) {
      GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                               DecodeRecord<v1::TxnRecord>("transaction record", it->value()));
      if (!record.finished() || record.txn().start_ts() >= state_.start_ts_floor()) continue;
      GRAPHDB_COVER("shard.txn_record_dropped");
      batch_->Delete(std::string(it->key()));
      ++dropped;
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  result_->more_to_drop |= dropped == pages_.records_dropped;
  return absl::OkStatus();
}

// Results and fences go together: as long as a retry is told what the first
// attempt came to, that attempt is refused, however late it runs.
absl::Status Applier::DropRequests() {
  std::map<uint64_t, uint64_t> through;  // session -> highest sequence dropped
  for (const bool fences : {false, true}) {
    const storage::KeyRange ages = fences ? FenceAgeRange(shard_) : DedupeAgeRange(shard_);
    std::unique_ptr<env::KvIterator> it = reader_.Iterate(ages.begin, ages.end);
    size_t dropped = 0;
    for (; it->Valid() && dropped < pages_.records_dropped; it->Next(), ++dropped) {
      GRAPHDB_ASSIGN_OR_RETURN(const RequestAge age, ParseAgeKey(it->key()));
      if (age.ts.value() >= state_.dedupe_floor()) break;
      batch_->Delete(std::string(it->key()));
      GRAPHDB_RETURN_IF_ERROR(fences ? DropFence(age) : DropDedupe(age));
      uint64_t& last = through[age.session];
      last = std::max(last, age.sequence);
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
    result_->more_to_drop |= dropped == pages_.records_dropped;
  }
  for (const auto& [session, sequence] : through) {
    const std::string key = DroppedKey(shard_, session);
    GRAPHDB_ASSIGN_OR_RETURN(const auto before,
                             GetRecord<v1::DroppedRecord>(reader_, "dropped", key));
    v1::DroppedRecord record;
    record.set_sequence(std::max(sequence, before.has_value() ? before->sequence() : 0));
    batch_->Put(key, EncodeRecord(record));
  }
  return absl::OkStatus();
}

absl::Status Applier::DropDedupe(const RequestAge& age) {
  GRAPHDB_COVER("shard.dedupe_dropped");
  batch_->Delete(DedupeKey(shard_, age.session, age.sequence));
  return absl::OkStatus();
}

absl::Status Applier::DropFence(const RequestAge& age) {
  const std::string key = FenceKey(shard_, age.session, age.sequence);
  GRAPHDB_ASSIGN_OR_RETURN(const auto fence, GetRecord<v1::FenceRecord>(reader_, "fence", key));
  // A later retry has fenced again: its own age is another key.
  if (!fence.has_value() || fence->fence_ts() != age.ts.value()) return absl::OkStatus();
  GRAPHDB_COVER("shard.fence_dropped");
  batch_->Delete(key);
  return absl::OkStatus();
}

}  // namespace graphdb::shard
