// The part of Applier that cluster version 2 adds: ShardControl entries, and the effects of holds
// and fences on client writes.
#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/hold_table.h"
#include "core/shard/import_target.h"
#include "core/shard/imported_keys.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/follow.h"
#include "core/shard/key_load.h"
#include "core/shard/live_digest.h"
#include "core/shard/live_side.h"
#include "core/shard/run_target.h"
#include "core/shard/stored_key_sets.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "core/storage/packed_versions.h"

namespace graphdb::shard {
namespace {

// The postconditions of a control entry. They are costly checks, and hold for any commands. The
// mutants that they name are left to the oracles whose tests plant them.
struct ControlCheck {
  void Run(const v1::ShardControl& control, bool accepted) const;
  void CheckImportStep(const v1::SetImportStep& step) const;
  void CheckRole(const v1::SetLiveRole& set) const;
  void CheckCopy(const v1::ApplyCopy& copy) const;
  void CheckRun(const v1::IngestRun& run) const;
  // The batch stores exactly the versions in `expected`.
  void CheckVersions(const env::KvBatch& expected) const;

  const v1::ShardStateRecord& was;
  const v1::ShardStateRecord& is;
  const env::KvBatch& batch;
};

void AddIfAbove(uint64_t above, const storage::VersionView& version, env::KvBatch* batch) {
  if (version.ts.value() <= above) return;
  if (version.tombstone) return storage::PutTombstone(batch, version.key, version.ts);
  storage::PutVersion(batch, version.key, version.ts, version.value);
}

void ControlCheck::Run(const v1::ShardControl& control, bool accepted) const {
  const auto same = [](const auto& a, const auto& b) {
    return a.SerializeAsString() == b.SerializeAsString();
  };
  const bool follows = is.live().role().mode() == v1::LIVE_FOLLOWER;
  GRAPHDB_CHECK((accepted && control.has_live_role()) || same(was.live().role(), is.live().role()));
  GRAPHDB_CHECK((accepted && control.has_write_fence()) ||
                same(was.write_fence(), is.write_fence()));
  GRAPHDB_CHECK(!ReceivesCopies(is) || is.indexes().scan_marks().empty());
  GRAPHDB_CHECK(!follows || is.import().copying() || is.indexes().key_generations().empty());
  GRAPHDB_CHECK(!is.has_runs() || is.import().step() == v1::IMPORT_COPY ||
                (follows && is.live().through() == 0));
  GRAPHDB_CHECK(!DropsKeys(was) || DropsKeys(is));
  for (const v1::KeyLoad& load : is.indexes().key_loads()) {
    GRAPHDB_CHECK(absl::c_linear_search(is.indexes().key_generations(), load.generation()));
    GRAPHDB_CHECK(load.first_piece() <= load.open_end() && load.open_end() <= load.next_piece());
    const bool has_run = load.first_piece() < load.open_end();
    GRAPHDB_CHECK(has_run ||
                  (!load.sealed() && (!load.ended() || load.open_end() == load.next_piece())));
  }
  if (!accepted) {
    GRAPHDB_CHECK(same(was.live(), is.live()) && same(was.import(), is.import()));
    return CheckVersions({});
  }
  GRAPHDB_CHECK_GE(is.closed(), std::max(control.close(), control.close_stream().close()));
  GRAPHDB_CHECK_GE(is.changes().clock_ms(), control.advance_hold_clock());
  GRAPHDB_CHECK_GE(is.indexes().schema_revision(), control.schema().revision());
  if (control.has_write_fence()) {
    const v1::WriteFence& fence = is.write_fence();
    GRAPHDB_CHECK(fence.epoch() == control.write_fence().epoch() &&
                  fence.enabled() == control.write_fence().enabled());
    GRAPHDB_CHECK(fence.enabled() || fence.timestamp() == 0);
  }
  if (control.has_import_step()) CheckImportStep(control.import_step());
  if (control.has_live_role()) CheckRole(control.live_role());
  if (control.has_apply_copy()) CheckCopy(control.apply_copy());
  if (control.has_ingest_run()) CheckRun(control.ingest_run());
  if (!control.has_import_versions()) return;
  GRAPHDB_CHECK(is.import().copying() && is.import().token() == control.import_versions().token());
  env::KvBatch expected;
  for (const v1::ImportedVersion& one : control.import_versions().versions()) {
    AddIfAbove(is.import().visible_through(),
               {one.key(), Timestamp(one.commit_ts()), one.tombstone(), one.value()}, &expected);
  }
  CheckVersions(expected);
}

void ControlCheck::CheckVersions(const env::KvBatch& expected) const {
  const auto versions = [](const env::KvBatch& of) {
    std::map<absl::string_view, absl::string_view> found;
    for (const env::KvBatch::Op& op : of.ops()) {
      const storage::Tag tag = storage::TagOfKey(op.key);
      if (tag == storage::Tag::kNode || tag == storage::Tag::kEdge ||
          tag == storage::Tag::kRelationship || tag == storage::Tag::kUniqueKey) {
        found[op.key] = op.value;
      }
    }
    return found;
  };
  GRAPHDB_CHECK(versions(batch) == versions(expected) ||
                GRAPHDB_MUTANT("rule-M1.stores-tombstones") ||
                GRAPHDB_MUTANT("rule-M1.ignores-applied"));
}

// Rule M1.
void ControlCheck::CheckImportStep(const v1::SetImportStep& step) const {
  const v1::ShardImport& import = is.import();
  GRAPHDB_CHECK(import.token() == step.token() && import.step() >= step.step());
  if (import.token() == was.import().token()) {
    GRAPHDB_CHECK_GE(import.step(), was.import().step());
    if (import.step() == was.import().step()) return;
  }
  const bool begins = import.step() == v1::IMPORT_COPY;
  const bool ends = import.step() == v1::IMPORT_END;
  GRAPHDB_CHECK_EQ(import.copying(), begins || (was.import().copying() && !ends));
  GRAPHDB_CHECK_EQ(import.visible_through(), begins ? step.visible_through()
                                             : ends ? 0
                                                    : was.import().visible_through());
  GRAPHDB_CHECK(!import.yields() || (step.yields() && !ends));
  GRAPHDB_CHECK(!begins || import.unreadable() == step.unreadable());
  const bool replaces_graph = ends ? was.import().copying() : begins && step.clear();
  if (!replaces_graph) return;
  GRAPHDB_CHECK(ends ? !import.unreadable() : !is.written());
  GRAPHDB_CHECK(is.changes().next_expiry_ms() == 0 && !is.changes().logging());
  GRAPHDB_CHECK(std::min(is.start_ts_floor(), is.read_floor()) >= step.floor() ||
                GRAPHDB_MUTANT("rule-M1.import-ends-readers"));
}

// Rules M3 and M4.
void ControlCheck::CheckRole(const v1::SetLiveRole& set) const {
  const v1::LiveRole& before = was.live().role();
  const v1::LiveShard& live = is.live();
  const v1::LiveRole& role = live.role();
  GRAPHDB_CHECK(role.epoch() == set.role().epoch() &&
                role.migration_id() == set.role().migration_id());
  if (role.epoch() == before.epoch()) return;
  GRAPHDB_CHECK(role.epoch() > before.epoch() || GRAPHDB_MUTANT("rule-M3.epoch"));
  GRAPHDB_CHECK(role.abandoned() || !before.abandoned() ||
                role.migration_id() != before.migration_id());
  if (ServesClients(was) && role.mode() == v1::LIVE_FENCED) {
    GRAPHDB_CHECK_EQ(live.serves_to(), is.closed());
  }
  if (before.mode() == v1::LIVE_FOLLOWER && ServesClients(is)) {
    GRAPHDB_CHECK_GE(live.serves_from(), set.serves_from());
  }
  if (role.stream() == before.stream()) return;
  const bool keeps_digest = role.stream() != 0 && set.base() != 0;
  GRAPHDB_CHECK(live.digest().SerializeAsString() ==
                (keeps_digest ? was.live().digest().SerializeAsString() : ""));
  const bool follows = role.stream() != 0 && role.mode() == v1::LIVE_FOLLOWER;
  GRAPHDB_CHECK_EQ(is.import().unreadable(), follows && set.base() == 0);
  if (follows) {
    GRAPHDB_CHECK(live.through() == set.base() && is.read_floor() <= set.base() && is.written());
    GRAPHDB_CHECK(live.collect_below() == 0 && live.highest_stored() == 0 &&
                  !live.stored_earlier());
    GRAPHDB_CHECK(set.base() != 0 || (live.serves_to() == 0 && is.changes().versions_from() == 0));
  } else if (role.stream() != 0 && set.inherit_hold().empty()) {
    GRAPHDB_CHECK(is.changes().logging() || GRAPHDB_MUTANT("rule-M4.hold-with-role"));
    GRAPHDB_CHECK(set.base() != 0 || is.changes().versions_from() != 0);
  }
}

void ControlCheck::CheckCopy(const v1::ApplyCopy& copy) const {
  const v1::LiveShard& live = is.live();
  GRAPHDB_CHECK(live.role().mode() == v1::LIVE_FOLLOWER && !live.role().abandoned() &&
                live.role().stream() == copy.stream());
  GRAPHDB_CHECK_EQ(live.through(), std::max(was.live().through(), copy.through()));
  GRAPHDB_CHECK_GE(live.id_bound(), copy.id_bound());
  GRAPHDB_CHECK_LE(live.collect_below(),
                   std::max(was.live().collect_below(), copy.collect_below()));
  if (was.live().through() == 0 && live.through() != 0) {
    GRAPHDB_CHECK(is.read_floor() >= live.through() && !is.import().unreadable());
  }
  env::KvBatch expected;
  const absl::Status visited =
      storage::ForEachVersion(copy.versions(), [&](const storage::VersionView& version) {
        AddIfAbove(live.through(), version, &expected);
        GRAPHDB_CHECK(version.ts.value() <= std::max(live.through(), live.highest_stored()) ||
                      !FeaturesOf(is).integrity);
        GRAPHDB_CHECK(live.through() != 0 || live.digest().complete() ||
                      version.key < live.digest().cursor());
        return absl::OkStatus();
      });
  GRAPHDB_CHECK_OK(visited);
  CheckVersions(expected);
}

// Rule L8.
void ControlCheck::CheckRun(const v1::IngestRun& run) const {
  GRAPHDB_CHECK_EQ(is.runs().last(), run.run());
  if (was.runs().last() == run.run()) return;
  GRAPHDB_CHECK(is.indexes().key_generations().empty() && is.indexes().count_cursor().empty());
  GRAPHDB_CHECK(!run.summary().unique_keys() || DropsKeys(is) ||
                is.collection().walk() != v1::CollectionState::NONE);
  if (run.owner().stream() == 0) return;
  const v1::ShardDigest& added = run.summary().digest();
  const v1::ShardDigest& digest = is.live().digest();
  GRAPHDB_CHECK_GE(is.live().highest_stored(), run.summary().highest());
  GRAPHDB_CHECK_EQ(digest.nodes(), was.live().digest().nodes() + added.nodes());
  GRAPHDB_CHECK_EQ(digest.complete(), was.live().digest().complete());
  GRAPHDB_CHECK(digest.complete() ||
                digest.cursor() == std::max(was.live().digest().cursor(), added.cursor()));
}

void PutWrite(env::KvBatch* batch, absl::string_view key, Timestamp ts, bool tombstone,
              absl::string_view value) {
  if (tombstone) {
    storage::PutTombstone(batch, key, ts);
  } else {
    storage::PutVersion(batch, key, ts, value);
  }
}

}  // namespace

absl::Status Applier::Control(const v1::ShardControl& control) {
  const bool only_reports = control.action_case() == v1::ShardControl::ACTION_NOT_SET;
  const bool of_migration = control.has_live_role() || state_.live().role().mode() != v1::LIVE_NONE;
  result_->reports_definitions = !control.brief() && (only_reports || of_migration);
  if (only_reports) return absl::OkStatus();
  const auto key_sets = state_.indexes().key_generations();
  const uint64_t revision = state_.indexes().schema_revision();
  const bool imported = state_.import().copying();
  const auto before = CostlyChecksEnabled() ? std::optional(state_) : std::nullopt;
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
  const bool follows = state_.indexes().schema_revision() != revision;
  DropEndedKeyLoads(shard_, follows ? &control.schema() : nullptr, &state_, batch_);
  const auto is_kept = [this](uint64_t set) { return VouchesFor(state_.indexes(), set); };
  if (!std::all_of(key_sets.begin(), key_sets.end(), is_kept)) NoteObsoleteKeys();
  result_->control_refused = !accepted;
  if (before.has_value()) ControlCheck{*before, state_, *batch_}.Run(control, accepted);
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
    case v1::ShardControl::kAddKeys:
      return ApplyAddKeys(reader_, shard_, control.add_keys(), &state_, batch_);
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
    PutWrite(batch_, change->key(), Timestamp(request.timestamp()), !request.taken(),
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

absl::Status Applier::PutClientWrites(Timestamp ts, std::vector<ClientWrite> writes) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool journaled, JournalRewrites({reader_, nodes_}, shard_, ts,
                                                                 &writes, &state_, batch_));
  if (journaled) PutState();
  for (const ClientWrite& write : writes) GRAPHDB_RETURN_IF_ERROR(PutClientWrite(ts, write));
  return absl::OkStatus();
}

absl::Status Applier::PutClientWrite(Timestamp ts, const ClientWrite& write) {
  const auto [key, value, tombstone, adds] = write;
  if (adds) additions_.push_back(batch_->ops().size());
  PutWrite(batch_, key, ts, tombstone, value);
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
