// Reads of ShardLeader (rules T2, T3).
#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/search.h"
#include "core/txn/leader/shard_leader_impl.h"

namespace graphdb::txn {

bool ShardLeader::Impl::BelowReadFloor(const Read& read) const {
  return read.ts < state_.read_floor && !GRAPHDB_MUTANT("rule-L5.too-old");
}

void ShardLeader::Impl::RefuseTooOld(uint64_t id) {
  GRAPHDB_COVER("txn.read_too_old");
  Reply(id, v1::SHARD_TOO_OLD, "too old: the read began more than txn.version_retention ago");
}

void ShardLeader::Impl::StartRead(uint64_t id, const v1::ReadRequest& request,
                                  std::optional<LogIndex> read_index) {
  Read read;
  read.ts = Timestamp(request.read_ts());
  if (request.read_ts() == 0) return Reply(id, v1::SHARD_INVALID, "read_ts: 0");
  read.copied = request.copied();
  read.spares = std::min(request.spare_timestamps(), kSparesMax);
  // The floor of a follower is not comparable with the timestamps of its own oracle.
  const bool own_floor = request.import_token() == 0 && state_.live_mode != v1::LIVE_FOLLOWER;
  if (own_floor && BelowReadFloor(read)) return RefuseTooOld(id);
  read.plain_scan = request.plain_scan();
  read.packed_found = request.packed_found();
  bool owned = true;
  for (const std::string& key : request.keys()) {
    const absl::Status sound = shard::CheckKey(key);
    if (!sound.ok()) return Reply(id, v1::SHARD_INVALID, std::string(sound.message()));
    owned = owned && shard::OwnsKey(state_.slots, key);
  }
  for (const v1::ReadRange& range : request.ranges()) {
    absl::StatusOr<storage::KeyRange> sound = shard::CheckRange(range.range());
    if (!sound.ok()) return Reply(id, v1::SHARD_INVALID, std::string(sound.status().message()));
    owned = owned && shard::OwnsRange(state_.slots, *sound);
    read.ranges.push_back(*std::move(sound));
    read.limits.push_back(range.limit());
    read.packed = request.ranges(0).packed();
  }
  if (!owned) return Reply(id, v1::SHARD_STALE_EPOCH);
  if (request.has_search()) {
    const absl::Status sound = shard::CheckSearch(request.search());
    if (!sound.ok()) return Reply(id, v1::SHARD_INVALID, std::string(sound.message()));
    read.search = request.search();
  }
  read.counts.assign(request.counts().begin(), request.counts().end());
  read.keys.assign(request.keys().begin(), request.keys().end());
  if (request.import_token() != 0) return ServeImportRead(id, read, request.import_token());
  if (read.copied) {
    reads_.insert_or_assign(id, std::move(read));
    const uint64_t round = NextId();
    read_rounds_[round] = id;
    Emit(shard_effect::ReadIndex{round});
    return;
  }
  const bool plausible =
      request.read_ts() <= seen_.value() + kReadAhead && !GRAPHDB_BUGGIFY("txn.read_ts_asked_for");
  reads_.insert_or_assign(id, std::move(read));
  if (plausible) return ConfirmRead(id, read_index);
  if (GRAPHDB_MUTANT("rule-T3.floor-never-beyond")) return ConfirmRead(id);
  GRAPHDB_COVER("txn.read_ts_checked");
  const uint64_t ask = NextId();
  read_checks_[ask] = id;
  Emit(shard_effect::AskOracle{ask, 1});
}

// A commit's timestamp comes from the oracle, and may be below the floor again when it is
// here: where reads bring theirs faster, it would never get above them.
bool ShardLeader::Impl::WaitsForCommits(Timestamp read_ts) const {
  return read_ts > floor_ &&
         std::any_of(asked_timestamp_.begin(), asked_timestamp_.end(), [this](uint64_t id) {
           const Write& write = writes_.at(id);
           return write.timestamps_taken >= kLostTimestampsMax;
         });
}

void ShardLeader::Impl::ConfirmRead(uint64_t id, std::optional<LogIndex> read_index) {
  Read& read = reads_[id];
  if (WaitsForCommits(read.ts)) {
    held_reads_.push_back(id);
    return;
  }
  const bool late = GRAPHDB_MUTANT("rule-T3.floor-first") || GRAPHDB_MUTANT("rule-T3.floor-read");
  if (!late) RaiseFloor(read.ts);
  if (read.spares > 0 && read.ts > spares_.after) {
    spares_ = {read.ts, Timestamp(read.ts.value() + read.spares)};
  }
  if (!GRAPHDB_MUTANT("rule-T3.pipeline")) {
    for (const auto& [proposal, commit_ts] : pipeline_) {
      if (commit_ts <= read.ts) read.after_proposal = proposal;
    }
  }
  if (read_index.has_value() && read.ts > covered_.ts) covered_ = {read.ts, *read_index};
  const bool covered =
      read.ts <= covered_.ts || (GRAPHDB_MUTANT("rule-T3.covered") && covered_.ts.value() != 0);
  if (covered) {
    GRAPHDB_COVER("txn.read_without_round");
    read.confirmed = true;
    read.index = covered_.index;
    return TryRead(id);
  }
  const uint64_t round = NextId();
  read_rounds_[round] = id;
  Emit(shard_effect::ReadIndex{round});
}

void ShardLeader::Impl::TryReads() {
  std::vector<uint64_t> ready;
  for (const auto& [id, read] : reads_) {
    if (read.confirmed && read.blockers.empty()) ready.push_back(id);
  }
  for (const uint64_t id : ready) TryRead(id);
}

void ShardLeader::Impl::TryRead(uint64_t id) {
  const auto found = reads_.find(id);
  if (found == reads_.end()) return;
  const Read& read = found->second;
  if (!read.confirmed || read.index > applied_ || !read.blockers.empty()) return;
  if (read.copied) return ServeCopiedRead(id);
  if (RefusedByRole(id, read)) {
    reads_.erase(found);
    return;
  }
  if (!pipeline_.empty() && pipeline_.begin()->first <= read.after_proposal) {
    GRAPHDB_COVER("txn.read_waits_for_pipeline");
    return;
  }
  absl::StatusOr<std::set<Timestamp>> blockers = shard::BlockersOf(Intents(), read, read.ts);
  if (blockers.ok() && !blockers->empty() && !GRAPHDB_MUTANT("rule-T2.reader-waits")) {
    GRAPHDB_COVER("txn.read_waits_for_intent");
    BlockRead(id, *std::move(blockers));
    return;
  }
  // The floor may have passed it while it waited.
  if (BelowReadFloor(read)) {
    GRAPHDB_COVER("txn.read_too_old_after_waiting");
    reads_.erase(found);
    return RefuseTooOld(id);
  }
  if (state_.import.unreadable()) {
    reads_.erase(found);
    return Reply(id, v1::SHARD_IMPORTING,
                 "the graph cannot be read until the running import ends; if it was interrupted, "
                 "run it again");
  }
  Read ready = std::move(found->second);
  reads_.erase(found);
  if (!blockers.ok()) return Reply(id, v1::SHARD_INVALID, std::string(blockers.status().message()));
  ServeRead(id, std::move(ready));
}

// Rule M3: a transaction may read here only if it began while this side was the primary.
bool ShardLeader::Impl::RefusedByRole(uint64_t id, const Read& read) {
  const bool serves = state_.live_mode == v1::LIVE_NONE || state_.live_mode == v1::LIVE_PRIMARY;
  if (!serves && (read.ts > state_.serves_to || read.ts < state_.serves_from) &&
      !GRAPHDB_MUTANT("rule-M3.old-side-refuses-reads")) {
    Reply(id, v1::SHARD_MOVED, "this database is not the primary of its migration");
    return true;
  }
  if (read.ts < state_.serves_from && !GRAPHDB_MUTANT("rule-M3.serves-from")) {
    Reply(id, v1::SHARD_TOO_OLD, "the read began before this database became the primary");
    return true;
  }
  return false;
}

// Everything at or below the timestamp is applied, so the read waits for no commit or intent.
void ShardLeader::Impl::ServeCopiedRead(uint64_t id) {
  const auto found = reads_.find(id);
  const Read read = std::move(found->second);
  reads_.erase(found);
  if (BelowReadFloor(read)) return RefuseTooOld(id);
  if (state_.import.unreadable()) {
    return Reply(id, v1::SHARD_IMPORTING, "the graph is being copied and cannot be read yet");
  }
  AnswerRead(id, read, read.ts);
}

// A replica that has the import's token has applied everything that earlier imports wrote, and the
// import does not read a range after it has written there.
void ShardLeader::Impl::ServeImportRead(uint64_t id, const Read& read, uint64_t token) {
  if (state_.import.token() > token) return Reply(id, v1::SHARD_IMPORTING);
  if (state_.import.token() < token || state_.import.step() < v1::IMPORT_COPY) {
    return Reply(id, v1::SHARD_BUSY, "the import has not begun here");
  }
  AnswerRead(id, read, read.ts);
}

void ShardLeader::Impl::ServeRead(uint64_t id, Read read) {
  GRAPHDB_CHECK_GE(read.ts, state_.read_floor) << "what it would see may have been collected";
  GRAPHDB_CHECK_LE(read.ts, covered_.ts) << "another leader may have committed below it";
  const bool hides = state_.import.copying() && !GRAPHDB_MUTANT("rule-M1.import-is-hidden");
  const Timestamp ts =
      hides ? std::min(read.ts, Timestamp(state_.import.visible_through())) : read.ts;
  newest_read_ = std::max(newest_read_, read.ts);
  AnswerRead(id, std::move(read), ts);
}

}  // namespace graphdb::txn
