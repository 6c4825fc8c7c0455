// The part of Applier that cluster version 2 adds: ShardControl entries, and the effects of holds
// and fences on client writes.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/hold_table.h"
#include "core/shard/import_target.h"
#include "core/shard/imported_keys.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/follow.h"
#include "core/shard/live_digest.h"
#include "core/shard/live_side.h"
#include "core/shard/run_target.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {

absl::Status Applier::Control(const v1::ShardControl& control) {
  const bool only_reports = control.action_case() == v1::ShardControl::ACTION_NOT_SET;
  const bool of_migration = control.has_live_role() || state_.live().role().mode() != v1::LIVE_NONE;
  result_->reports_definitions = !control.brief() && (only_reports || of_migration);
  if (only_reports) return absl::OkStatus();
  const auto key_sets = state_.indexes().key_generations();
  const bool imported = state_.import().copying();
  GRAPHDB_ASSIGN_OR_RETURN(const bool accepted, RunControl(control));
  RunTarget(shard_, reader_, &state_, batch_).DropIfCopyHasEnded();
  // Copied versions arrive without their unique keys (rules X7 and X12).
  const bool copies = state_.import().copying() || state_.live().role().mode() == v1::LIVE_FOLLOWER;
  if (ExtendsCopy(state_, *batch_)) {
    if (!key_sets.empty()) ListImportedNodes(shard_, batch_);
  } else if (copies && state_.has_indexes()) {
    state_.mutable_indexes()->clear_key_generations();
  }
  if (imported && !state_.import().copying()) {
    GRAPHDB_RETURN_IF_ERROR(ForgetImportedNodes(reader_, shard_, batch_));
  }
  if (copies && state_.has_indexes()) state_.mutable_indexes()->clear_scan_marks();
  const auto is_kept = [this](uint64_t set) { return VouchesFor(state_.indexes(), set); };
  if (!std::all_of(key_sets.begin(), key_sets.end(), is_kept)) NoteObsoleteKeys();
  result_->control_refused = !accepted;
  PutState();
  return absl::OkStatus();
}

absl::StatusOr<bool> Applier::RunControl(const v1::ShardControl& control) {
  ImportTarget import(shard_, slots_, reader_, &state_, batch_);
  LiveSide live(shard_, slots_, reader_, &state_, batch_);
  const bool has_integrity_version = FeaturesOf(state_).integrity;
  switch (control.action_case()) {
    case v1::ShardControl::kClose:
      state_.set_closed(std::max(state_.closed(), control.close()));
      return true;
    case v1::ShardControl::kWriteFence:
      return SetWriteFence(control.write_fence());
    case v1::ShardControl::kImportStep:
      return import.SetStep(control.import_step());
    case v1::ShardControl::kImportVersions:
      return import.AddVersions(control.import_versions());
    case v1::ShardControl::kUndoImport:
      return import.Undo(control.undo_import(), &result_->undo_after);
    case v1::ShardControl::kStageRun:
      return RunTarget(shard_, reader_, &state_, batch_).Stage(control.stage_run());
    case v1::ShardControl::kIngestRun:
      return RunTarget(shard_, reader_, &state_, batch_).Ingest(control.ingest_run());
    case v1::ShardControl::kListKeyChanges:
      result_->list_key_changes = control.list_key_changes();
      return true;
    case v1::ShardControl::kImportKeys:
      return WriteImportedKeys(control.import_keys());
    case v1::ShardControl::kLiveRole:
      return live.SetRole(control.live_role());
    case v1::ShardControl::kApplyCopy:
      return live.Apply(control.apply_copy());
    case v1::ShardControl::kCloseStream:
      return live.Close(control.close_stream());
    case v1::ShardControl::kDigestStep:
      return live.ExtendDigest(control.digest_step());
    case v1::ShardControl::kUndoCopy:
      return live.Undo(control.undo_copy(), &result_->undo_after);
    case v1::ShardControl::kSchema: {
      if (!state_.has_indexes() || !CanFollow(control.schema(), state_.indexes())) return false;
      if (HasKeysVersion() && control.schema().revision() > state_.indexes().schema_revision()) {
        FollowKeySets(control.schema(), state_.mutable_indexes());
      }
      // Counting the elements again would hide any that have been lost (rule K1).
      const bool keeps = has_integrity_version && HasElementCounts(state_.indexes());
      GRAPHDB_RETURN_IF_ERROR(FollowSchema(reader_, shard_, control.schema(), &state_, batch_));
      state_.mutable_indexes()->set_keeps_element_counts(keeps && !state_.indexes().counted());
      return true;
    }
    case v1::ShardControl::kRecount:
      if (!has_integrity_version || !state_.has_indexes()) return false;
      VoidCounts(state_.mutable_indexes());
      return true;
    case v1::ShardControl::kBuildStep:
      if (!state_.has_indexes()) return false;
      GRAPHDB_RETURN_IF_ERROR(
          ApplyBuildStep(reader_, shard_, slots_, control.build_step(), &state_, batch_));
      return true;
    case v1::ShardControl::kScanMark:
      return ApplyScanMark(reader_, shard_, control.scan_mark(), &state_);
    case v1::ShardControl::kListRetries:
      result_->list_retries = control.list_retries();
      return true;
    default:
      return ChangeHolds(control);
  }
}

absl::StatusOr<bool> Applier::ChangeHolds(const v1::ShardControl& control) {
  GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard_, reader_));
  v1::ChangeLogState* const log = state_.mutable_changes();
  bool accepted = true;
  if (control.has_take_hold()) {
    accepted = MayTake(control.take_hold(), state_) && holds.Take(control.take_hold(), *log);
    // The timestamps of the stream may be below those that the shard has logged on its own.
    const bool follows = control.take_hold().follows_stream() != 0 && !ServesClients(state_) &&
                         FeaturesOf(state_).integrity;
    if (accepted && follows && !log->logging()) log->clear_highest();
  }
  if (control.has_renew_hold()) accepted = holds.Renew(control.renew_hold(), *log);
  if (control.has_release_hold()) accepted = holds.Release(control.release_hold(), log);
  if (control.has_advance_hold()) {
    GRAPHDB_ASSIGN_OR_RETURN(accepted, holds.Advance(control.advance_hold(), reader_, log));
  }
  log->set_clock_ms(std::max(log->clock_ms(), control.advance_hold_clock()));
  holds.Store(log, batch_);
  return accepted;
}

// A key that is deleted and then created has one timestamp for both. No read has seen the
// tombstone, because the shard is sealed.
absl::StatusOr<bool> Applier::WriteImportedKeys(const v1::ImportKeys& request) {
  GRAPHDB_ASSIGN_OR_RETURN(auto writes, PlanKeyWrites(reader_, state_, request));
  if (!writes.has_value()) return false;
  for (const v1::KeyChange* const change : writes->changes) {
    PutWrite(change->key(), Timestamp(request.timestamp()), !request.taken(),
             EncodeHolder(ElementId(change->node())));
  }
  result_->duplicate_key_sets = std::move(writes->duplicate_sets);
  return true;
}

bool Applier::SetWriteFence(const v1::WriteFence& wanted) {
  v1::WriteFence* const fence = state_.mutable_write_fence();
  if (wanted.epoch() < fence->epoch() && !GRAPHDB_MUTANT("rule-M2.epoch")) return false;
  // The timestamp stays valid for as long as the shard has been fenced without interruption.
  const uint64_t timestamp = wanted.timestamp() != 0 ? wanted.timestamp() : fence->timestamp();
  fence->set_epoch(wanted.epoch());
  fence->set_enabled(wanted.enabled());
  fence->set_timestamp(wanted.enabled() ? timestamp : 0);
  return true;
}

bool Applier::RefusesWrites(Timestamp start_ts) {
  const bool fenced = state_.live().role().mode() == v1::LIVE_FENCED;
  if (!ServesClients(state_) && !(fenced ? GRAPHDB_MUTANT("rule-M3.fence-refuses")
                                         : GRAPHDB_MUTANT("rule-M3.follower-refuses"))) {
    Refuse(v1::VERDICT_MOVED, "this database is not the primary of its migration");
    return true;
  }
  if (start_ts.value() < state_.live().serves_from() && !GRAPHDB_MUTANT("rule-M3.serves-from")) {
    Refuse(v1::VERDICT_CONFLICT, "the transaction began before this database became the primary");
    return true;
  }
  if (state_.write_fence().enabled() && !GRAPHDB_MUTANT("rule-M2.fence-refuses")) {
    Refuse(v1::VERDICT_READ_ONLY,
           "the database is read-only; `graphdb-cli readonly disable` allows writes again");
    return true;
  }
  if (BlocksWrites(state_.import()) && !GRAPHDB_MUTANT("rule-M1.import-blocks-writes")) {
    if (state_.import().yields()) {
      Refuse(v1::VERDICT_CONFLICT, "a bulk load has to be removed first");
      return true;
    }
    Refuse(v1::VERDICT_READ_ONLY,
           "writes are disabled until the running import ends; if it was interrupted, run it "
           "again or run `graphdb-cli import --abort`");
    return true;
  }
  return false;
}

absl::Status Applier::PutClientWrite(absl::string_view key, Timestamp ts, bool tombstone,
                                     absl::string_view value, bool adds) {
  if (adds) additions_.push_back(batch_->ops().size());
  PutWrite(key, ts, tombstone, value);
  GRAPHDB_RETURN_IF_ERROR(NoteClientWrite(key, ts, tombstone, adds));
  if (storage::IsUniqueKey(key)) {
    const bool notes = FeaturesOf(state_).sorted_builds && std::exchange(notes_key_write_, false);
    return notes ? NoteKeyWrite(reader_, shard_, ts, batch_) : absl::OkStatus();
  }
  if (!state_.written() && FeaturesOf(state_).migration) {
    state_.set_written(!GRAPHDB_MUTANT("rule-M1.own-writes"));
    PutState();
  }
  if (HasStream(state_)) {
    LiveDigest digest(reader_, state_.mutable_live()->mutable_digest());
    GRAPHDB_RETURN_IF_ERROR(digest.NoteWrite({key, ts, tombstone, value}));
    recorder_.Charge(1);  // so that the state is stored even if the hold has ended
  }
  return recorder_.AddWrite({key, ts, tombstone, value});
}

// Version 1 does not record whether clients have written, but every commit leaves a dedupe record
// at its home shard, and a dedupe record that is dropped leaves a mark for good.
absl::Status Applier::NoteEarlierWrites() {
  for (const absl::string_view prefix : {"dedupe/", "dropped/"}) {
    const storage::KeyRange range =
        storage::PrefixRange(storage::ShardKey(storage::Tag::kShardMeta, shard_, prefix));
    const std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
    if (it->Valid()) state_.set_written(true);
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
