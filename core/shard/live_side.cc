#include "core/shard/live_side.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/change_recorder.h"
#include "core/shard/cluster_version.h"
#include "core/shard/hold_table.h"
#include "core/shard/import_target.h"
#include "core/shard/live_digest.h"
#include "core/shard/retry_records.h"
#include "core/shard/validation.h"
#include "core/storage/mvcc.h"
#include "core/storage/packed_versions.h"

namespace graphdb::shard {

uint64_t ReadFloorLimit(const v1::ShardStateRecord& state) {
  if (ServesClients(state) || GRAPHDB_MUTANT("rule-M1.follower-keeps-versions")) {
    return kMaxTimestamp.value();
  }
  const v1::LiveShard& live = state.live();
  return live.role().mode() == v1::LIVE_FENCED ? live.serves_to() : live.collect_below();
}

// An abandoned follower removes versions behind its digest, with which the counts are compared.
bool CountsStream(const v1::ShardStateRecord& state) {
  const v1::LiveShard& live = state.live();
  return FeaturesOf(state).delta_counts && live.through() != 0 &&
         Follows(live.role(), live.role().stream());
}

bool MayTake(const v1::TakeHold& take, const v1::ShardStateRecord& state) {
  if (take.follows_stream() == 0 || !FeaturesOf(state).integrity) {
    return ServesClients(state) || !take.hold().keeps_changes();
  }
  return take.hold().kind() == v1::HOLD_FEED && Follows(state.live().role(), take.follows_stream());
}

bool LiveSide::HasIntegrityVersion() const { return FeaturesOf(*state_).integrity; }

bool LiveSide::CarriesBackup() const { return FeaturesOf(*state_).backup_switch; }

bool LiveSide::Accepts(const v1::SetLiveRole& set) const {
  const v1::LiveRole& wanted = set.role();
  if (wanted.epoch() <= role().epoch() && !GRAPHDB_MUTANT("rule-M3.epoch")) return false;
  if (wanted.migration_id() == role().migration_id()) {
    return wanted.abandoned() || !role().abandoned();
  }
  // The follower of an earlier migration serves nobody, and only its own cluster sends it this.
  const bool is_free = role().mode() == v1::LIVE_NONE ||
                       (role().mode() == v1::LIVE_FOLLOWER && wanted.mode() == v1::LIVE_FOLLOWER);
  if (wanted.mode() == v1::LIVE_NONE) return role().mode() == v1::LIVE_NONE;
  return set.attach() && is_free && !BlocksWrites(state_->import());
}

absl::StatusOr<bool> LiveSide::SetRole(const v1::SetLiveRole& set) {
  v1::LiveRole wanted = set.role();
  const bool same_migration = wanted.migration_id() == role().migration_id();
  if (same_migration && wanted.epoch() == role().epoch()) return true;
  if (!Accepts(set)) return false;
  if (wanted.abandoned() && wanted.mode() == v1::LIVE_FENCED) {
    // The shard stops as it is, so that its state tells whether it has unfinished copies.
    if (role().mode() == v1::LIVE_FOLLOWER) wanted.set_mode(v1::LIVE_FOLLOWER);
    wanted.set_stream(role().stream());
    GRAPHDB_RETURN_IF_ERROR(EndFeed());
  }
  v1::LiveShard* const live = state_->mutable_live();
  if (ServesClients(*state_) && !ServesClients(wanted.mode())) {
    // The closed timestamp was issued before this entry, so before the other side took over.
    live->set_serves_to(wanted.mode() == v1::LIVE_FENCED ? state_->closed() : 0);
  }
  if (role().mode() == v1::LIVE_FOLLOWER && ServesClients(wanted.mode())) {
    live->set_serves_from(std::max(live->serves_from(), set.serves_from()));
  }
  if (wanted.stream() != role().stream()) GRAPHDB_RETURN_IF_ERROR(ChangeStream(set));
  *live->mutable_role() = std::move(wanted);
  return true;
}

// The other side may have given out cursors after commits that this side will never have.
absl::Status LiveSide::EndFeed() {
  if (!HasIntegrityVersion() || ServesClients(*state_) ||
      GRAPHDB_MUTANT("rule-B7.ends-without-arbiter")) {
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard_, reader_));
  holds.StopKeepingChanges(KeepsFeed);
  holds.Store(state_->mutable_changes(), batch_);
  return absl::OkStatus();
}

// Every switch changes the stream.
void LiveSide::SwitchBackup(const v1::SetLiveRole& set, HoldTable* holds) {
  const v1::LiveMode from = role().mode();
  const v1::LiveMode to = set.role().mode();
  if (from == v1::LIVE_FENCED && to == v1::LIVE_FOLLOWER && set.has_last_switch() &&
      !GRAPHDB_MUTANT("rule-B11.keeps-last-changes")) {
    holds->EndBackupAt(set.last_switch(), state_->changes());
  }
  if (from == v1::LIVE_FOLLOWER && ServesClients(to) && set.has_backup_hold() &&
      !GRAPHDB_MUTANT("rule-B11.hold-with-role")) {
    v1::Moment begin = set.last_switch();
    begin.set_timestamp(state_->live().serves_from());
    v1::TakeHold take = set.backup_hold();
    v1::SwitchHoldMark* const mark = state_->mutable_live()->mutable_last_switch_hold();
    if (!mark->id().empty()) *take.mutable_hold()->mutable_previous() = *mark;
    mark->set_id(take.hold().id());
    mark->set_primary_from(begin.timestamp());
    holds->TakeForBackup(take, begin, state_->changes());
  }
}

absl::Status LiveSide::ChangeStream(const v1::SetLiveRole& set) {
  GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard_, reader_));
  v1::ChangeLogState* const log = state_->mutable_changes();
  holds.ReleaseStream(log);
  if (CarriesBackup()) SwitchBackup(set, &holds);
  if (state_->has_import()) state_->mutable_import()->clear_unreadable();
  // A digest stays valid only while every write updates it.
  const bool ends = set.role().stream() == 0;
  if (ends || set.base() == 0) state_->mutable_live()->clear_digest();
  if (!ends && set.role().mode() == v1::LIVE_FOLLOWER) {
    // After a switch, the stream continues the commits that this shard has logged itself.
    const bool feed_continues = HasIntegrityVersion() && role().mode() == v1::LIVE_FENCED &&
                                !GRAPHDB_MUTANT("rule-B7.old-primary-keeps");
    if (!GRAPHDB_MUTANT("rule-C3.follower-ends-deltas")) {
      holds.StopKeepingChanges([feed_continues](const v1::ShardHold& hold) {
        return !EndsAtSwitch(hold) && (!feed_continues || !KeepsFeed(hold));
      });
    }
    if (set.base() == 0) holds.ReleaseVersions(log);
    BeginToFollow(set.base());
  } else if (!ends) {
    v1::ShardHold hold = set.hold();
    if (set.base() == 0) hold.set_keeps_versions_from(std::max<uint64_t>(state_->read_floor(), 1));
    const bool reverses = set.base() != 0 && set.inherit_hold().empty();
    if (!reverses || !GRAPHDB_MUTANT("rule-M4.hold-with-role")) {
      holds.TakeForStream(std::move(hold), set.inherit_hold(), *log);
    }
  }
  holds.Store(log, batch_);
  return absl::OkStatus();
}

void LiveSide::BeginToFollow(uint64_t base) {
  v1::LiveShard* const live = state_->mutable_live();
  if (base == 0) {
    if (!GRAPHDB_MUTANT("rule-M1.backfill-clears")) {
      for (storage::KeyRange& range : VersionRanges(slots_)) {
        // A deleted range slows down every later scan of it, even if it was empty.
        const std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
        if (!it->Valid() && it->status().ok()) continue;
        batch_->DeleteRange(std::move(range.begin), std::move(range.end));
      }
    }
    live->clear_serves_to();
    state_->mutable_import()->set_unreadable(!GRAPHDB_MUTANT("rule-M5.backfill-unreadable"));
  }
  // No version is above the base, so nothing was collected that a read at the base would see.
  state_->set_read_floor(std::min(state_->read_floor(), base));
  // From here on the graph is not the copy that an import would take it for.
  state_->set_written(true);
  live->set_through(base);
  live->set_highest(std::max(live->highest(), base));
  live->clear_collect_below();
  live->clear_highest_stored();
  live->clear_stored_earlier();
}

void LiveSide::NoteProgress(const v1::ApplyCopy& copy) {
  v1::LiveShard* const live = state_->mutable_live();
  if (live->through() == 0 && copy.through() != 0) {
    // The backfill has ended. It brought no version that only an earlier read would see.
    state_->set_read_floor(std::max(state_->read_floor(), copy.through()));
    state_->mutable_import()->clear_unreadable();
  }
  live->set_through(std::max(live->through(), copy.through()));
  live->set_highest(std::max(live->highest(), live->through()));
  live->set_collect_below(
      std::max(live->collect_below(), std::min(copy.collect_below(), live->through())));
  live->set_id_bound(std::max(live->id_bound(), copy.id_bound()));
}

void LiveSide::Store(const storage::VersionView& version) {
  if (!version.tombstone) {
    storage::PutVersion(batch_, version.key, version.ts, version.value);
  } else if (!GRAPHDB_MUTANT("rule-M1.stores-tombstones")) {
    storage::PutTombstone(batch_, version.key, version.ts);
  }
  if (state_->collect_due() == 0 || version.ts.value() < state_->collect_due()) {
    state_->set_collect_due(version.ts.value());
  }
  if (HasIntegrityVersion() && version.ts.value() > state_->live().highest_stored()) {
    state_->mutable_live()->set_highest_stored(version.ts.value());
  }
}

absl::StatusOr<bool> LiveSide::Apply(const v1::ApplyCopy& copy) {
  const bool current = Follows(role(), copy.stream());
  if (copy.stream() == 0 || (!current && !GRAPHDB_MUTANT("rule-M4.stream-token"))) return false;
  bool owned = true;
  // Whether the keys ascend from the digest's cursor, as those of a backfill's next page do.
  bool ascending = true;
  absl::string_view last_key;
  const absl::Status checked =
      storage::ForEachVersion(copy.versions(), [&](const storage::VersionView& version) {
        owned = owned && OwnsKey(slots_, version.key);
        ascending = ascending && (last_key.empty() ? version.key >= state_->live().digest().cursor()
                                                   : version.key > last_key);
        last_key = ascending ? version.key : std::max(last_key, version.key);
        return absl::OkStatus();
      });
  if (!checked.ok() || !owned) return false;
  NoteProgress(copy);
  v1::LiveShard* const live = state_->mutable_live();
  // A backfill begins with an empty graph and keeps the digest's cursor behind its last key. The
  // digest then needs neither a scan afterwards nor a lookup for each new key.
  const bool backfills = live->through() == 0 && !live->digest().complete();
  if (backfills && !last_key.empty() && last_key >= live->digest().cursor()) {
    live->mutable_digest()->set_cursor(storage::PrefixRange(std::string(last_key)).end);
  }
  LiveDigest digest(reader_, live->mutable_digest());
  ChangeRecorder recorder(shard_, reader_, state_, batch_);
  GRAPHDB_RETURN_IF_ERROR(
      storage::ForEachVersion(copy.versions(), [&](const storage::VersionView& version) {
        // The tombstone that hid this version may have been collected.
        if (version.ts.value() <= live->through() && !GRAPHDB_MUTANT("rule-M1.ignores-applied")) {
          return absl::OkStatus();
        }
        Store(version);
        GRAPHDB_RETURN_IF_ERROR(recorder.AddCopy(version));
        if (!backfills || !ascending) return digest.NoteWrite(version);
        digest.NoteOnlyVersion(version);
        return absl::OkStatus();
      }));
  GRAPHDB_RETURN_IF_ERROR(recorder.Finish().status());
  const Timestamp age(std::max(copy.age(), live->highest()));
  GRAPHDB_RETURN_IF_ERROR(StoreRetryRecords(shard_, reader_, copy, age, state_, batch_));
  return true;
}

absl::StatusOr<bool> LiveSide::Close(const v1::CloseStream& close) {
  const bool leads = role().mode() == v1::LIVE_PRIMARY || role().mode() == v1::LIVE_FENCED;
  if (!leads || close.stream() != role().stream() || role().abandoned()) return false;
  state_->set_closed(std::max(state_->closed(), close.close()));
  GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard_, reader_));
  holds.AdvanceStream(close, state_->changes());
  holds.Store(state_->mutable_changes(), batch_);
  return true;
}

absl::StatusOr<bool> LiveSide::ExtendDigest(const v1::DigestStep& step) {
  if (step.stream() == 0 || step.stream() != role().stream()) return false;
  v1::ShardDigest* const digest = state_->mutable_live()->mutable_digest();
  if (digest->awaits_scan()) {
    if (!step.has_missing()) return true;
    AddDigest(step.missing(), digest);
    digest->clear_awaits_scan();
    digest->set_complete(true);
    return true;
  }
  GRAPHDB_RETURN_IF_ERROR(LiveDigest(reader_, digest).Extend(slots_, step.entries_max()));
  // A backfill needs the cursor.
  const bool backfills = role().mode() == v1::LIVE_FOLLOWER && state_->live().through() == 0;
  if (!digest->complete() && !backfills && FeaturesOf(*state_).digest_scans) {
    digest->Clear();
    digest->set_awaits_scan(true);
  }
  return true;
}

absl::StatusOr<bool> LiveSide::Undo(const v1::UndoCopy& undo, std::string* after) {
  if (role().mode() != v1::LIVE_FOLLOWER || !role().abandoned() || undo.epoch() != role().epoch()) {
    return false;
  }
  if (GRAPHDB_MUTANT("rule-M3.arbiter-lost-undoes")) return true;
  GRAPHDB_ASSIGN_OR_RETURN(
      *after, RemoveVersionsAbove(reader_, slots_, Timestamp(undo.above()), undo.after_key(),
                                  undo.entries_max(), batch_));
  return true;
}

}  // namespace graphdb::shard
