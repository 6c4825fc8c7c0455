#include "core/txn/leader/pending_reads.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/memory_only.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/index/search.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"
#include "core/txn/leader/changes.h"
#include "core/txn/leader/read_answer.h"

namespace graphdb::txn {
namespace {

absl::Status CheckSearches(const v1::ReadRequest& request) {
  for (const v1::NodeFilter& filter : request.filters()) {
    GRAPHDB_RETURN_IF_ERROR(shard::CheckFilter(filter));
  }
  return request.has_search() ? shard::CheckSearch(request.search()) : absl::OkStatus();
}

}  // namespace

bool PendingReads::BelowReadFloor(const Read& read) const {
  return read.ts < replica_.state().read_floor && !GRAPHDB_MUTANT("rule-L5.too-old");
}

void PendingReads::RefuseTooOld(uint64_t id) {
  GRAPHDB_COVER("txn.read_too_old");
  outbox_.Reply(id, v1::SHARD_TOO_OLD,
                "too old: the read began more than txn.version_retention ago");
}

void PendingReads::Start(uint64_t id, const v1::ReadRequest& request,
                         std::optional<LogIndex> read_index) {
  Read read;
  read.ts = Timestamp(request.read_ts());
  if (request.read_ts() == 0) return outbox_.Reply(id, v1::SHARD_INVALID, "read_ts: 0");
  read.copied = request.copied();
  read.spares = request.spare_timestamps();
  // Below cluster version 7, a later leader might not announce itself to the oracle.
  if (shard::FeaturesOf(replica_.state()).unique_keys) {
    read.election_mark = Timestamp(request.election_mark());
  }
  // The floor of a follower is not comparable with the timestamps of its own oracle.
  const bool own_floor =
      request.import_token() == 0 && replica_.state().live_mode != v1::LIVE_FOLLOWER;
  if (own_floor && BelowReadFloor(read)) return RefuseTooOld(id);
  read.plain_scan = request.plain_scan();
  read.for_copy = request.for_copy();
  read.packed_found = request.packed_found();
  bool owned = true;
  for (const std::string& key : request.keys()) {
    const absl::Status sound = shard::CheckKey(key);
    if (!sound.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(sound.message()));
    owned = owned && shard::OwnsKey(replica_.state().slots, key);
    read.names_holders = read.names_holders || storage::IsUniqueKey(key);
  }
  for (const v1::ReadRange& range : request.ranges()) {
    absl::StatusOr<storage::KeyRange> sound = shard::CheckRange(range.range());
    if (!sound.ok())
      return outbox_.Reply(id, v1::SHARD_INVALID, std::string(sound.status().message()));
    owned = owned && shard::OwnsRange(replica_.state().slots, *sound);
    read.ranges.push_back(*std::move(sound));
    read.limits.push_back(range.limit());
    read.packed = request.ranges(0).packed();
  }
  if (!owned) return outbox_.Reply(id, v1::SHARD_STALE_EPOCH);
  if (const absl::Status sound = CheckSearches(request); !sound.ok()) {
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(sound.message()));
  }
  if (request.has_search()) read.search = request.search();
  read.unchanged_since = Timestamp(request.unchanged_since());
  read.filters = request.filters();
  if (request.has_image()) read.image = request.image();
  read.counts.assign(request.counts().begin(), request.counts().end());
  read.keys.assign(request.keys().begin(), request.keys().end());
  if (request.import_token() != 0) return ServeImportRead(id, read, request.import_token());
  if (read.copied) {
    reads_.insert_or_assign(id, std::move(read));
    const uint64_t round = outbox_.NextId();
    read_rounds_[round] = id;
    outbox_.Emit(shard_effect::ReadIndex{round});
    return;
  }
  const bool plausible = floor_.IsPlausible(read.ts) && !GRAPHDB_BUGGIFY("txn.read_ts_asked_for");
  reads_.insert_or_assign(id, std::move(read));
  if (plausible) return ConfirmRead(id, read_index);
  if (GRAPHDB_MUTANT("rule-T3.floor-never-beyond")) return ConfirmRead(id);
  GRAPHDB_COVER("txn.read_ts_checked");
  const uint64_t ask = outbox_.NextId();
  read_checks_[ask] = id;
  outbox_.Emit(shard_effect::AskOracle{ask, 1});
}

void PendingReads::OnReadIndex(const shard_event::ReadIndexDone& event) {
  const auto round = read_rounds_.find(event.id);
  if (round == read_rounds_.end()) return;
  const uint64_t id = round->second;
  read_rounds_.erase(round);
  const auto read = reads_.find(id);
  GRAPHDB_CHECK(read != reads_.end()) << "read " << id << " left before its round";
  if (!event.ok) {
    reads_.erase(read);
    outbox_.Reply(id, v1::SHARD_BUSY, "leadership not confirmed");
    return;
  }
  read->second.confirmed = true;
  read->second.index = event.index;
  if (read->second.ts > covered_.ts && !read->second.copied) {
    covered_ = {read->second.ts, event.index};
  }
  if (GRAPHDB_MUTANT("rule-T3.floor-first")) floor_.Raise(read->second.ts);
  TryRead(id);
}

void PendingReads::OnOracleReply(const shard_event::OracleReply& event) {
  const auto check = read_checks_.find(event.id);
  if (check == read_checks_.end()) return;
  const uint64_t id = check->second;
  read_checks_.erase(check);
  if (event.ok && event.first >= reads_[id].ts) {
    ConfirmRead(id);
    return;
  }
  reads_.erase(id);
  outbox_.Reply(id, event.ok ? v1::SHARD_INVALID : v1::SHARD_BUSY,
                event.ok ? "read_ts: the oracle has not issued it" : "no oracle");
}

void PendingReads::ConfirmHeld() {
  for (const uint64_t id : std::exchange(held_reads_, {})) ConfirmRead(id);
}

void PendingReads::ConfirmRead(uint64_t id, std::optional<LogIndex> read_index) {
  Read& read = reads_[id];
  if (writes_.HoldsBack(read.ts)) {
    held_reads_.push_back(id);
    return;
  }
  const bool late = GRAPHDB_MUTANT("rule-T3.floor-first") || GRAPHDB_MUTANT("rule-T3.floor-read");
  if (!late) floor_.Raise(read.ts);
  floor_.OfferSpares(read.ts, read.spares);
  if (!GRAPHDB_MUTANT("rule-T3.pipeline")) {
    read.after_proposal = proposals_.LastCommitThrough(read.ts);
  }
  if (read_index.has_value() && read.ts > covered_.ts) covered_ = {read.ts, *read_index};
  // The first floor of a later leader is above covered_.ts. If it were not above the read too, the
  // mark would be (ADR 0071).
  if (read.ts > covered_.ts && read.election_mark != Timestamp() &&
      read.election_mark <= covered_.ts) {
    GRAPHDB_COVER("txn.read_covered_by_mark");
    covered_.ts = read.ts;
  }
  const bool covered =
      read.ts <= covered_.ts || (GRAPHDB_MUTANT("rule-T3.covered") && covered_.ts.value() != 0);
  if (covered) {
    GRAPHDB_COVER("txn.read_without_round");
    read.confirmed = true;
    read.index = covered_.index;
    return TryRead(id);
  }
  const uint64_t round = outbox_.NextId();
  read_rounds_[round] = id;
  outbox_.Emit(shard_effect::ReadIndex{round});
}

void PendingReads::TryReads() {
  std::vector<uint64_t> ready;
  for (const auto& [id, read] : reads_) {
    if (read.confirmed && read.blockers.empty()) ready.push_back(id);
  }
  for (const uint64_t id : ready) TryRead(id);
}

// The node that a unique key names is known only when no intent is in the way of the key.
absl::StatusOr<std::set<Timestamp>> PendingReads::FindBlockers(uint64_t id, Read& read) {
  const std::optional<v1::IndexState>& indexes = replica_.state().indexes;
  for (const std::string& key : read.keys) {
    if (!storage::IsUniqueKey(key) || !indexes.has_value()) continue;
    const uint64_t set = shard::GenerationOfKey(key);
    if (shard::VouchesFor(*indexes, set) || absl::c_linear_search(read.void_sets, set)) continue;
    GRAPHDB_COVER("txn.key_set_is_void");
    read.void_sets.push_back(set);
  }
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> blockers,
                           shard::BlockersOf(replica_.Intents(), read, read.ts));
  if (!read.filters.empty()) {
    const auto earlier = [&read](const v1::PreparedRecord& record) {
      return shard::ConcernsRead(record, read.ts);
    };
    GRAPHDB_RETURN_IF_ERROR(
        shard::AddMatchingWriter(replica_.Intents(), read.filters, earlier, &blockers));
  }
  if (read.unchanged_since != Timestamp()) return blockers;
  if (!blockers.empty() || !read.names_holders) return blockers;
  env::MemoryOnly memory(replica_.engine(), read.prefetch == Prefetch::kNone &&
                                                replica_.options().take_snapshot != nullptr);
  absl::StatusOr<std::vector<std::string>> holders = shard::LocalHolders(
      {replica_.engine(), replica_.options().nodes}, replica_.state().slots, read, read.ts);
  if (memory.End()) {
    PrefetchHolders(id, read);
    return blockers;
  }
  read.names_holders = false;
  GRAPHDB_ASSIGN_OR_RETURN(read.holders, std::move(holders));
  if (read.holders.empty()) return blockers;
  return shard::BlockersOf(replica_.Intents(), read, read.ts);
}

// It also reads the holders, so that the answer needs no second visit to a worker.
void PendingReads::PrefetchHolders(uint64_t id, Read& read) {
  GRAPHDB_COVER("txn.holders_prefetched");
  read.prefetch = Prefetch::kRunning;
  shard::StoredRead keys;
  keys.keys = read.keys;
  const std::shared_ptr<const env::KvReader> snapshot = replica_.options().take_snapshot();
  outbox_.Emit(shard_effect::Prefetch{
      id, [snapshot, keys = std::move(keys), slots = replica_.state().slots, ts = read.ts] {
        const auto holders = shard::LocalHolders({*snapshot, nullptr}, slots, keys, ts);
        if (!holders.ok()) return;
        storage::NodeReader nodes(*snapshot, nullptr);
        for (const std::string& key : *holders) nodes.At(key, ts).IgnoreError();
      }});
}

void PendingReads::OnPrefetched(uint64_t id) {
  const auto read = reads_.find(id);
  if (read == reads_.end()) return;
  GRAPHDB_CHECK(read->second.prefetch == Prefetch::kRunning);
  read->second.prefetch = Prefetch::kDone;
  TryRead(id);
}

void PendingReads::TryRead(uint64_t id) {
  const auto found = reads_.find(id);
  if (found == reads_.end()) return;
  Read& read = found->second;
  if (!read.confirmed || read.index > replica_.applied() || !read.blockers.empty()) return;
  if (read.prefetch == Prefetch::kRunning) return;
  if (read.copied) return ServeCopiedRead(id);
  if (RefusedByRole(id, read)) {
    reads_.erase(found);
    return;
  }
  if (proposals_.HasCommitUpTo(read.after_proposal)) {
    GRAPHDB_COVER("txn.read_waits_for_pipeline");
    return;
  }
  absl::StatusOr<std::set<Timestamp>> blockers = FindBlockers(id, read);
  if (read.prefetch == Prefetch::kRunning) return;
  if (blockers.ok() && !blockers->empty() && !GRAPHDB_MUTANT("rule-T2.reader-waits")) {
    GRAPHDB_COVER("txn.read_waits_for_intent");
    BlockRead(id, *blockers);
    return;
  }
  // The floor may have passed it while it waited.
  if (BelowReadFloor(read)) {
    GRAPHDB_COVER("txn.read_too_old_after_waiting");
    reads_.erase(found);
    return RefuseTooOld(id);
  }
  if (replica_.state().import.unreadable()) {
    reads_.erase(found);
    return outbox_.Reply(
        id, v1::SHARD_IMPORTING,
        "the graph cannot be read until the running import ends; if it was interrupted, "
        "run it again");
  }
  Read ready = std::move(found->second);
  reads_.erase(found);
  if (!blockers.ok())
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(blockers.status().message()));
  ServeRead(id, std::move(ready));
}

void PendingReads::BlockRead(uint64_t id, const std::set<Timestamp>& blockers) {
  Read& read = reads_[id];
  for (const Timestamp start_ts : blockers) {
    if (watches_.AddReader(start_ts, id)) read.blockers.insert(start_ts);
  }
  if (!read.blockers.empty()) return;
  // Intents without the record that owns them: damage.
  reads_.erase(id);
  outbox_.Reply(id, v1::SHARD_INVALID, "intent without a prepared record");
}

void PendingReads::Release(const Watches::Released& released) {
  for (const uint64_t id : released.readers) {
    const auto read = reads_.find(id);
    if (read != reads_.end()) read->second.blockers.erase(released.start_ts);
  }
}

// Whoever asked has given up by now, or has asked again: what stayed would fill the queue for
// as long as the home is silent.
void PendingReads::RefuseBlocked() {
  if (CostlyChecksEnabled()) {
    size_t unconfirmed = 0;
    for (const auto& [id, read] : reads_) {
      unconfirmed += read.confirmed ? 0 : 1;
      GRAPHDB_CHECK(!read.confirmed || read.index > replica_.applied() || !read.blockers.empty() ||
                    proposals_.HasCommitUpTo(read.after_proposal) ||
                    read.prefetch == Prefetch::kRunning)
          << "read " << id << " waits for nothing";
    }
    GRAPHDB_CHECK_EQ(unconfirmed, read_rounds_.size() + read_checks_.size() + held_reads_.size());
    GRAPHDB_CHECK(held_reads_.empty() || writes_.size() > 0) << "no commit holds the reads back";
  }
  for (auto it = reads_.begin(); it != reads_.end();) {
    const uint64_t id = it->first;
    Read& read = it->second;
    if (read.blockers.empty() || ++read.periods <= kBlockedPeriodsMax) {
      ++it;
      continue;
    }
    GRAPHDB_COVER("txn.blocked_read_sent_away");
    for (const Timestamp start_ts : read.blockers) watches_.RemoveReader(start_ts, id);
    it = reads_.erase(it);
    outbox_.Reply(id, v1::SHARD_BUSY, "an undecided transaction is in the way");
  }
}

void PendingReads::RefuseResolving(const std::set<uint64_t>& ids) {
  for (const uint64_t id : ids) {
    const auto read = reads_.find(id);
    if (read == reads_.end()) continue;
    GRAPHDB_COVER("txn.read_waits_for_steps");
    for (const Timestamp blocker : read->second.blockers) watches_.RemoveReader(blocker, id);
    reads_.erase(read);
    outbox_.Reply(id, v1::SHARD_RESOLVING, "a large transaction is being written");
  }
}

void PendingReads::RefuseAll() {
  for (const auto& [id, read] : reads_) outbox_.Reply(id, v1::SHARD_NOT_LEADER);
}

// Rule M3: a transaction may read here only if it began while this side was the primary.
bool PendingReads::RefusedByRole(uint64_t id, const Read& read) {
  const bool serves =
      replica_.state().live_mode == v1::LIVE_NONE || replica_.state().live_mode == v1::LIVE_PRIMARY;
  if (!serves && (read.ts > replica_.state().serves_to || read.ts < replica_.state().serves_from) &&
      !GRAPHDB_MUTANT("rule-M3.old-side-refuses-reads")) {
    outbox_.Reply(id, v1::SHARD_MOVED, "this database is not the primary of its migration");
    return true;
  }
  if (read.ts < replica_.state().serves_from && !GRAPHDB_MUTANT("rule-M3.serves-from")) {
    outbox_.Reply(id, v1::SHARD_TOO_OLD, "the read began before this database became the primary");
    return true;
  }
  return false;
}

// Everything at or below the timestamp is applied, so the read waits for no commit or intent.
void PendingReads::ServeCopiedRead(uint64_t id) {
  const auto found = reads_.find(id);
  const Read read = std::move(found->second);
  reads_.erase(found);
  GRAPHDB_CHECK(read.confirmed && read.index <= replica_.applied());
  if (BelowReadFloor(read)) return RefuseTooOld(id);
  if (replica_.state().import.unreadable()) {
    return outbox_.Reply(id, v1::SHARD_IMPORTING,
                         "the graph is being copied and cannot be read yet");
  }
  AnswerRead(replica_, id, read, read.ts);
}

// A replica that has the import's token has applied everything that earlier imports wrote, and the
// import does not read a range after it has written there.
void PendingReads::ServeImportRead(uint64_t id, const Read& read, uint64_t token) {
  if (replica_.state().import.token() > token) return outbox_.Reply(id, v1::SHARD_IMPORTING);
  if (replica_.state().import.token() < token || replica_.state().import.step() < v1::IMPORT_COPY) {
    return outbox_.Reply(id, v1::SHARD_BUSY, "the import has not begun here");
  }
  AnswerRead(replica_, id, read, read.ts);
}

void PendingReads::ServeRead(uint64_t id, Read read) {
  GRAPHDB_CHECK_GE(read.ts, replica_.state().read_floor)
      << "what it would see may have been collected";
  GRAPHDB_CHECK_LE(read.ts, covered_.ts) << "another leader may have committed below it";
  GRAPHDB_CHECK_LE(read.index, replica_.applied()) << "an earlier leader's commit may be missing";
  GRAPHDB_CHECK_SIM(read.ts <= floor_.value()) << "a later commit may get a timestamp below it";
  GRAPHDB_CHECK_SIM(proposals_.LastCommitThrough(read.ts) == 0 ||
                    GRAPHDB_MUTANT("rule-T3.pipeline"))
      << "a commit at or below " << read.ts << " is not applied yet";
  GRAPHDB_CHECK_SIM(read.ts <= replica_.newest_issued()) << "the oracle has not issued it";
  const bool hides =
      replica_.state().import.copying() && !GRAPHDB_MUTANT("rule-M1.import-is-hidden");
  const Timestamp ts =
      hides ? std::min(read.ts, Timestamp(replica_.state().import.visible_through())) : read.ts;
  if (hides) read.unique_keys_ts = read.ts;
  newest_read_ = std::max(newest_read_, read.ts);
  if (read.unchanged_since != Timestamp()) return ServeRefresh(id, std::move(read));
  AnswerRead(replica_, id, std::move(read), ts);
}

// Rule T11. A search is compared with the newest state from both timestamps, because a node may
// have matched it only in between.
void PendingReads::ServeRefresh(uint64_t id, Read read) {
  absl::c_sort(read.keys);
  const shard::Touched touched{std::move(read.keys), std::move(read.ranges), {}};
  v1::ShardResponse response;
  response.mutable_read()->set_unchanged(
      read.void_sets.empty() &&
      IsUnchanged(replica_, read.unchanged_since, touched, read.filters) &&
      IsUnchanged(replica_, read.ts, {}, read.filters));
  outbox_.Emit(shard_effect::Reply{id, std::move(response)});
}

}  // namespace graphdb::txn
