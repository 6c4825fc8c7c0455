// Ownership, floors and expiry: the part of Applier that keeps the shard's own state.
#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/import_target.h"
#include "core/shard/index/build.h"
#include "core/shard/index/follow.h"
#include "core/shard/index/journal.h"
#include "core/shard/intents.h"
#include "core/shard/key_load.h"
#include "core/shard/live_side.h"
#include "core/shard/session_marks.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

bool IsSummaryOf(const std::vector<v1::PreparedRecord>& records, v1::PreparedSummary summary) {
  std::vector<uint64_t> in_pieces;
  for (const v1::PreparedRecord& record : records) {
    CountHolders(KindsOf(record), -1, &summary);
    if (record.has_pieces()) in_pieces.push_back(record.txn().start_ts());
  }
  return absl::c_count(summary.holders(), 0u) == summary.holders_size() &&
         absl::c_equal(in_pieces, summary.in_pieces());
}

}  // namespace

void Applier::PutState() {
  batch_->Put(StateKey(shard_), EncodeRecord(state_));
  result_->state_changed = true;
}

absl::Status Applier::SetVersion(const v1::SetClusterVersion& set) {
  const uint32_t version = set.version();
  if (version <= state_.cluster_version()) return absl::OkStatus();
  GRAPHDB_COVER("shard.cluster_version_switched");
  const auto reaches = [&](bool Features::* feature) {
    return !(FeaturesOf(state_).*feature) && Features{version}.*feature;
  };
  if (reaches(&Features::indexes)) {
    AddLabelIndex(state_.mutable_indexes());
    GRAPHDB_RETURN_IF_ERROR(SummarizePrepared());
  }
  if (reaches(&Features::migration)) {
    GRAPHDB_RETURN_IF_ERROR(NoteEarlierWrites());
    // Restored deltas leave old versions and tombstones that no entry of this log has written.
    // One pass of the collector finds out when they can be removed.
    for (const storage::KeyRange& range : VersionRanges(slots_)) {
      if (set.without_garbage()) break;
      const std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
      if (it->Valid()) NoteCollectDue(Timestamp(1));
      GRAPHDB_RETURN_IF_ERROR(it->status());
    }
  }
  if (reaches(&Features::integrity) && state_.live().role().mode() == v1::LIVE_FOLLOWER &&
      state_.live().through() != 0) {
    state_.mutable_live()->set_stored_earlier(true);
  }
  if (reaches(&Features::garbage_queue)) BeginGarbageQueue(&state_);
  if (reaches(&Features::whole_builds)) {
    GRAPHDB_RETURN_IF_ERROR(BeginKeyLoads(reader_, shard_, &state_));
  }
  if (reaches(&Features::large_schemas)) {
    GRAPHDB_RETURN_IF_ERROR(SplitSchemaIfLarge(reader_, shard_, state_.mutable_indexes(), batch_));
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
  std::vector<v1::PreparedRecord> all;  // only with costly checks
  const storage::KeyRange prepared = PreparedRange(shard_);
  std::unique_ptr<env::KvIterator> it = reader_.Iterate(prepared.begin, prepared.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                             DecodeRecord<v1::PreparedRecord>("prepared", it->value()));
    oldest = std::min(oldest, Timestamp(record.txn().start_ts()));
    if (CostlyChecksEnabled()) all.push_back(record);
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  GRAPHDB_CHECK_SIM(!state_.has_prepared() || IsSummaryOf(all, state_.prepared()));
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
  if (HasGarbageQueue()) {
    v1::CollectionState* const collection = state_.mutable_collection();
    collection->set_session_floor(std::max(collection->session_floor(), floors.session_floor()));
    if (floors.has_marks()) {
      SessionMarks(shard_, reader_, &state_, batch_).SetLimits(floors.marks());
    }
    if (floors.has_clock()) {
      batch_->Put(RetentionClockKey(shard_), EncodeRecord(floors.clock()));
      const auto& steps = floors.clock().timestamps();
      collection->set_count_through(std::accumulate(steps.begin(), steps.end(), uint64_t{0}));
    }
    GRAPHDB_ASSIGN_OR_RETURN(
        result_->more_to_drop,
        GarbageQueue(shard_, reader_, &state_, batch_).Count(pages_.records_dropped));
  }
  GRAPHDB_RETURN_IF_ERROR(DropJournal());
  GRAPHDB_RETURN_IF_ERROR(DropFinishedRecords());
  GRAPHDB_RETURN_IF_ERROR(DropRequests());
  PutState();
  return absl::OkStatus();
}

absl::Status Applier::DropJournal() {
  if (state_.indexes().journal_from() == 0) return absl::OkStatus();
  const uint64_t floor = state_.start_ts_floor();
  state_.mutable_indexes()->set_journal_from(std::max(state_.indexes().journal_from(), floor));
  const Timestamp head(state_.collection().journal_head());
  GRAPHDB_ASSIGN_OR_RETURN(
      const Timestamp left,
      TrimJournal(reader_, shard_, {head, Timestamp(floor)}, pages_.records_dropped, batch_));
  result_->more_to_drop |= left.value() <= floor;
  if (HasGarbageQueue()) state_.mutable_collection()->set_journal_head(left.value());
  return absl::OkStatus();
}

// Such keys are rare: a retry fence may be delayed, and an import raises the floors.
void Applier::LowerHeads() {
  if (!state_.has_collection()) return;
  constexpr size_t kSuffixOffset = storage::kKeyHeadBytes + sizeof(uint16_t);
  v1::CollectionState* const heads = state_.mutable_collection();
  bool lowered = false;
  for (const env::KvBatch::Op& op : batch_->ops()) {
    if (op.kind != env::KvBatch::Kind::kPut) continue;
    const storage::Tag tag = storage::TagOfKey(op.key);
    if (tag != storage::Tag::kJournal && tag != storage::Tag::kShardMeta) continue;
    absl::string_view rest = absl::string_view(op.key).substr(kSuffixOffset);
    const auto lower = [&](uint64_t head) {
      const uint64_t ts = LoadBig64(rest.data());
      if (ts >= head || GRAPHDB_MUTANT("rule-T7.head-moves-back")) return head;
      lowered = true;
      return ts;
    };
    if (tag == storage::Tag::kJournal) {
      heads->set_journal_head(lower(heads->journal_head()));
    } else if (absl::ConsumePrefix(&rest, "age/")) {
      heads->set_result_head(lower(heads->result_head()));
    } else if (absl::ConsumePrefix(&rest, "fence-age/")) {
      heads->set_fence_head(lower(heads->fence_head()));
    }
  }
  if (lowered) PutState();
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
  MarksBySession marks;
  for (const bool fences : {false, true}) {
    const storage::KeyRange ages = fences ? FenceAgeRange(shard_) : DedupeAgeRange(shard_);
    // The engine's tombstones of earlier drops lie below the head.
    uint64_t head = fences ? state_.collection().fence_head() : state_.collection().result_head();
    std::string begin = ages.begin;
    PutBig64(&begin, head);
    std::unique_ptr<env::KvIterator> it = reader_.Iterate(begin, ages.end);
    size_t dropped = 0;
    for (; it->Valid() && dropped < pages_.records_dropped; it->Next(), ++dropped) {
      GRAPHDB_ASSIGN_OR_RETURN(const RequestAge age, ParseAgeKey(it->key()));
      if (age.ts.value() >= state_.dedupe_floor()) break;
      batch_->Delete(std::string(it->key()));
      GRAPHDB_RETURN_IF_ERROR(fences ? DropFence(age) : DropDedupe(age));
      GRAPHDB_ASSIGN_OR_RETURN(const auto entry, DecodeRecord<v1::AgeRecord>("age", it->value()));
      v1::DroppedRecord mark;
      mark.set_sequence(age.sequence);
      mark.set_issued_unix_s(entry.issued_unix_s());
      mark.set_held(fences);
      MergeMark(mark, &marks[age.session]);
      head = age.ts.value();
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
    result_->more_to_drop |= dropped == pages_.records_dropped;
    if (!HasGarbageQueue()) continue;
    if (dropped < pages_.records_dropped) head = state_.dedupe_floor();
    v1::CollectionState* const heads = state_.mutable_collection();
    fences ? heads->set_fence_head(head) : heads->set_result_head(head);
  }
  return SessionMarks(shard_, reader_, &state_, batch_).Update(marks);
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
