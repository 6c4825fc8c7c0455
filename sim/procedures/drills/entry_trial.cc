#include "sim/procedures/drills/entry_trial.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/shard/live_digest.h"
#include "core/shard/retry_records.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/element_keys.h"
#include "core/storage/memory_kv.h"
#include "sim/oracles/hold_watch.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

constexpr ShardId kShard(0);
constexpr int kShards = 3;
constexpr int kSteps = 70;
constexpr uint64_t kNodes = 5;
constexpr uint64_t kAmple = 1 << 20;  // as a budget, and as a time that never comes

// The content of a version follows from its node and its timestamp, so it can arrive twice.
struct NodeVersion {
  std::string key() const { return storage::NodeKey(ElementId(node)); }
  bool deleted() const { return (node + ts) % 4 == 0; }
  std::string value() const {
    return deleted() ? "" : graph::EncodeNode({ElementId(node), {absl::StrCat("L", ts)}, {}});
  }
  friend auto operator<=>(const NodeVersion&, const NodeVersion&) = default;

  uint64_t node = 0;
  uint64_t ts = 0;
};

class EntryTrial {
 public:
  explicit EntryTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run() {
    Next().mutable_adopt()->set_epoch(1);
    entry_.mutable_adopt()->add_slots()->set_last(kSlotCount - 1);
    Apply();
    Next().mutable_cluster_version()->set_version(shard::kNewestClusterVersion);
    Apply();
    for (int step = 0; step < kSteps && !violation_; ++step) {
      const uint64_t dice = rng_.Below(16);
      now_ += rng_.Below(3);
      if (dice < 2) ChangeRole();
      if (dice >= 2 && dice < 7) ChangeHold();
      if (dice >= 7 && dice < 9) RaiseFloors();
      if (dice == 9) CloseStream();
      if (dice == 10) StepDigest();
      if (dice > 10) Follows() != (dice == 11) ? Copy() : Commit();
      CheckState();
      CheckGraph(/*with_digest=*/true);
    }
    CheckRetries();
    if (Follows() && !violation_) Abandon();
    return violation_;
  }

 private:
  const v1::LiveRole& role() const { return live_.role(); }
  bool Follows() const { return role().mode() == v1::LIVE_FOLLOWER; }
  bool Fenced() const { return role().mode() == v1::LIVE_FENCED; }
  bool Serves() const { return !Follows() && !Fenced(); }
  bool Backfills() const { return Follows() && live_.through() == 0; }
  uint64_t Recent() { return now_ - rng_.Below(6); }
  uint64_t AnyStream() { return role().stream() + (rng_.Chance(1, 6) ? 1 : 0); }
  v1::ShardHold* IntactHold(const std::string& id) {
    const auto hold = holds_.find(id);
    return hold == holds_.end() || hold->second.over_budget() ? nullptr : &hold->second;
  }
  template <typename Predicate>
  void EndHolds(Predicate ends) {
    std::erase_if(holds_, [&](const auto& hold) {
      if (ends(hold.second)) ended_ = std::max(ended_, hold.second.taken_at());
      return ends(hold.second);
    });
  }

  void Expect(absl::string_view what, const absl::AlphaNum& expected, const absl::AlphaNum& found) {
    if (violation_ || expected.Piece() == found.Piece()) return;
    violation_ = Mismatch("entries", absl::StrCat(what, " after ", entry_.ShortDebugString()),
                          expected, found);
  }
  template <typename Message>
  void ExpectSame(absl::string_view what, const Message& expected, const Message& found) {
    if (expected.SerializeAsString() == found.SerializeAsString()) return;
    Expect(what, expected.ShortDebugString(), found.ShortDebugString());
  }

  v1::ShardCommand& Next() {
    entry_.Clear();
    entry_.set_version(shard::kShardCommandVersion);
    entry_.set_epoch(1);
    return entry_;
  }
  shard::ApplyResult Apply() {
    env::KvBatch batch;
    const LogIndex index(++index_);
    auto result = machine_.Apply(Term(1), index, entry_.SerializeAsString(), engine_, &batch);
    Expect("the status", "OK", result.status().ToString());
    if (violation_) return {};
    violation_ = watch_.OnEntry(kShard, engine_, batch, Duration::Seconds(index_));
    engine_.Write(kShard, index, std::move(batch)).IgnoreError();
    stored_ = StoredState(engine_, kShard);
    return *std::move(result);
  }
  bool ApplyControl(bool accepted) {
    Expect("the outcome", accepted ? "accepted" : "refused",
           Apply().control_refused ? "refused" : "accepted");
    return accepted;
  }

  void Commit() {
    const uint64_t start = now_ - rng_.Below(4);
    const NodeVersion version{1 + rng_.Below(kNodes), start + 1 + rng_.Below(3)};
    now_ = std::max(now_, version.ts);
    v1::OneShardCommit& commit = *Next().mutable_commit();
    commit.mutable_txn()->set_start_ts(start);
    commit.mutable_txn()->set_session(kAmple);
    commit.mutable_txn()->set_sequence(index_);
    commit.mutable_txn()->set_home_slot(index_);  // starts may be equal, but not their records
    commit.set_commit_ts(version.ts);
    v1::TxnWrite& write = *commit.mutable_part()->add_writes();
    write.set_key(version.key());
    write.set_value(version.value());
    write.set_tombstone(version.deleted());
    const auto newer = versions_.upper_bound({version.node, start});
    const bool commits = Serves() && start >= std::max(start_floor_, live_.serves_from()) &&
                         version.ts > closed_ &&
                         (newer == versions_.end() || newer->node != version.node);
    if (commits) versions_.insert(version);
    if (commits) retries_[{v1::RetryRecord::COMMITTED, kAmple, index_}] = version.ts;
    Expect("the outcome", commits ? "a commit" : "a refusal",
           Apply().verdict == v1::VERDICT_DONE ? "a commit" : "a refusal");
  }

  void RaiseFloors() {
    v1::RaiseFloors& floors = *Next().mutable_raise_floors();
    floors.set_start_ts_floor(Recent());
    floors.set_read_floor(Recent());
    start_floor_ = std::max(start_floor_, floors.start_ts_floor());
    uint64_t floor = std::min(floors.read_floor(), start_floor_);
    if (!Serves()) floor = std::min(floor, Fenced() ? live_.serves_to() : live_.collect_below());
    for (const auto& [id, hold] : holds_) {
      if (hold.over_budget() || hold.keeps_versions_from() == 0) continue;
      floor = std::min(floor, hold.keeps_versions_from());
    }
    read_floor_ = std::max(read_floor_, floor);
    Apply();
  }

  void ChangeHold() {
    v1::ShardControl& control = *Next().mutable_control();
    const uint64_t dice = rng_.Below(9);
    const uint64_t number = dice < 2 ? ++last_hold_ : last_hold_ + 1 - rng_.Below(4);
    const std::string id = absl::StrCat(number);
    const uint64_t duration_ms = 1 + rng_.Below(12);
    v1::ShardHold* const intact = IntactHold(id);
    bool accepted = intact != nullptr;
    if (dice < 4 && !Backfills()) {
      v1::ShardHold hold;
      hold.set_id(id);
      hold.set_taken_at(number);
      hold.set_keeps_changes(number % 3 != 0);
      hold.set_keeps_versions_from(number % 3 == 1 ? 0 : now_);
      hold.set_budget_bytes(rng_.Chance(1, 3) ? 1 + rng_.Below(100) : kAmple);
      *control.mutable_take_hold()->mutable_hold() = hold;
      control.mutable_take_hold()->set_duration_ms(duration_ms);
      hold.set_first_change(stored_.changes().next());
      hold.set_bytes_at_start(stored_.changes().bytes());
      hold.set_expires_ms(clock_ms_ + duration_ms);
      accepted = (Serves() || !hold.keeps_changes()) &&
                 (holds_.contains(id) ? intact != nullptr : number > ended_);
      if (accepted) holds_.emplace(id, hold);
    } else if (dice < 6) {
      v1::RenewHold& renew = *control.mutable_renew_hold();
      renew.set_id(id);
      renew.set_duration_ms(duration_ms);
      renew.set_timestamp(now_);
      renew.set_id_bound(index_);
      renew.set_finish(rng_.Chance(1, 3));
      if (accepted && (intact->timestamp() == 0 || intact->keeps_versions_from() != 0)) {
        intact->set_expires_ms(clock_ms_ + duration_ms);
        if (intact->timestamp() == 0) intact->set_id_bound(index_);
        if (intact->timestamp() == 0) intact->set_timestamp(now_);
        if (renew.finish()) intact->clear_keeps_versions_from();
      }
    } else if (dice == 6) {
      control.mutable_release_hold()->set_id(id);
      control.mutable_release_hold()->set_taken_at(rng_.Chance(1, 2) ? number : 0);
      ended_ = std::max(ended_, control.release_hold().taken_at());
      accepted = holds_.contains(id);
      EndHolds([&id](const v1::ShardHold& hold) { return hold.id() == id; });
    } else if (dice == 7) {
      const uint64_t above = Recent();
      control.mutable_advance_hold()->set_id(id);
      control.mutable_advance_hold()->set_changes_above(above);
      if (accepted) intact->set_expires_ms(kAmple);
      if (accepted && intact->keeps_changes())
        intact->set_changes_above(std::max(intact->changes_above(), above));
    } else {
      control.set_advance_hold_clock(std::max<uint64_t>(clock_ms_ + rng_.Below(9), 2) - 2);
      clock_ms_ = std::max(clock_ms_, control.advance_hold_clock());
      EndHolds([this](const v1::ShardHold& hold) { return hold.expires_ms() <= clock_ms_; });
      accepted = true;
    }
    ApplyControl(accepted);
  }

  void ChangeRole() {
    v1::SetLiveRole& set = *Next().mutable_control()->mutable_live_role();
    v1::LiveRole& wanted = *set.mutable_role();
    const bool leads = role().mode() == v1::LIVE_PRIMARY || Fenced();
    const uint64_t dice = rng_.Below(8);
    wanted.set_mode(dice < 3 ? v1::LIVE_FOLLOWER : dice < 7 ? v1::LIVE_PRIMARY : v1::LIVE_NONE);
    if (leads && rng_.Chance(1, 3)) wanted.set_mode(v1::LIVE_FENCED);
    const bool follows = wanted.mode() == v1::LIVE_FOLLOWER;
    const bool stale = role().epoch() > 1 && rng_.Chance(1, 5);
    const bool foreign = leads && !stale && rng_.Chance(1, 8);
    wanted.set_migration_id(foreign ? "other" : "own");
    wanted.set_epoch(stale ? role().epoch() - rng_.Below(2) : role().epoch() + 1);
    const bool continues =
        wanted.mode() == v1::LIVE_FENCED || ((follows ? Follows() : leads) && rng_.Chance(1, 2));
    if (wanted.mode() != v1::LIVE_NONE)
      wanted.set_stream(continues ? role().stream() : wanted.epoch());
    set.set_attach(true);
    set.set_base(rng_.Chance(1, 2) ? now_ : 0);
    set.set_serves_from(++now_);
    set.mutable_hold()->set_id(absl::StrCat("stream", wanted.epoch()));
    set.mutable_hold()->set_budget_bytes(kAmple);
    if (set.base() != 0 && rng_.Chance(1, 2)) set.set_inherit_hold(absl::StrCat(last_hold_));
    const bool repeated = wanted.epoch() == role().epoch();
    if (!ApplyControl(stale ? repeated : !foreign) || stale) return;
    const bool fences = wanted.mode() == v1::LIVE_FENCED;
    if (Serves() && (follows || fences)) live_.set_serves_to(fences ? closed_ : 0);
    if (Follows() && !follows) live_.set_serves_from(now_);
    if (wanted.stream() != role().stream()) BeginStream(set);
    *live_.mutable_role() = wanted;
  }

  void BeginStream(const v1::SetLiveRole& set) {
    const bool follows = set.role().mode() == v1::LIVE_FOLLOWER;
    const bool clears = follows && set.base() == 0;
    EndHolds([clears](const auto& hold) { return clears || hold.kind() == v1::HOLD_MIGRATION; });
    if (follows) {
      for (auto& [id, hold] : holds_) hold.clear_keeps_changes();
      if (clears) versions_.clear();
      if (clears) live_.clear_serves_to();
      read_floor_ = std::min(read_floor_, set.base());
      live_.set_through(set.base());
      live_.set_highest(std::max(live_.highest(), set.base()));
      live_.clear_collect_below();
      live_.clear_highest_stored();
      return;
    }
    const v1::ShardHold* const base = IntactHold(set.inherit_hold());
    const bool lost = !set.inherit_hold().empty() && (base == nullptr || !base->keeps_changes());
    if (set.role().stream() == 0 || lost) return;
    v1::ShardHold& hold = holds_[set.hold().id()] = set.hold();
    hold.set_kind(v1::HOLD_MIGRATION);
    hold.set_keeps_changes(true);
    if (set.base() == 0) hold.set_keeps_versions_from(std::max<uint64_t>(read_floor_, 1));
    hold.set_first_change(base != nullptr ? base->first_change() : stored_.changes().next());
    hold.set_bytes_at_start(base != nullptr ? base->bytes_at_start() : stored_.changes().bytes());
    hold.set_expires_ms(kAmple);
  }

  void CloseStream() {
    v1::CloseStream& close = *Next().mutable_control()->mutable_close_stream();
    close.set_stream(AnyStream());
    close.set_close(Recent());
    close.set_first_needed(rng_.Below(stored_.changes().next() + 1));
    close.set_bytes_applied(rng_.Below(stored_.changes().bytes() + 1));
    close.set_copied(rng_.Chance(1, 3));
    if (!ApplyControl(!Follows() && role().stream() != 0 && close.stream() == role().stream()))
      return;
    closed_ = std::max(closed_, close.close());
    for (auto& [id, hold] : holds_) {
      if (hold.kind() != v1::HOLD_MIGRATION) continue;
      hold.set_first_change(std::max(hold.first_change(), close.first_needed()));
      hold.set_bytes_at_start(std::max(hold.bytes_at_start(), close.bytes_applied()));
      if (close.copied()) hold.clear_keeps_versions_from();
    }
  }

  void StepDigest() {
    v1::DigestStep& step = *Next().mutable_control()->mutable_digest_step();
    step.set_stream(AnyStream());
    step.set_entries_max(static_cast<uint32_t>(1 + rng_.Below(kNodes)));
    if (missing_.has_value() && rng_.Chance(1, 2)) *step.mutable_missing() = *missing_;
    const bool accepted = role().stream() != 0 && step.stream() == role().stream();
    const bool ends_scan = accepted && step.has_missing();
    ApplyControl(accepted);
    if (!ends_scan) return;
    Expect("the digest", "complete", stored_.live().digest().complete() ? "complete" : "partial");
  }

  void Copy() {
    v1::ApplyCopy& copy = *Next().mutable_control()->mutable_apply_copy();
    copy.set_stream(AnyStream());
    copy.set_through(rng_.Chance(1, 3) ? Recent() : 0);
    copy.set_collect_below(Recent());
    copy.set_id_bound(Recent());
    copy.set_age(now_);
    const bool accepted = Follows() && copy.stream() == role().stream() && !role().abandoned();
    if (accepted) {
      if (Backfills()) read_floor_ = std::max(read_floor_, copy.through());
      const uint64_t through = std::max(live_.through(), copy.through());
      live_.set_through(through);
      live_.set_highest(std::max(live_.highest(), through));
      live_.set_collect_below(
          std::max(live_.collect_below(), std::min(copy.collect_below(), through)));
      live_.set_id_bound(std::max(live_.id_bound(), copy.id_bound()));
    }
    std::set<NodeVersion> sent;
    for (uint64_t left = rng_.Below(4); left > 0; --left) {
      const NodeVersion one{1 + rng_.Below(kNodes), Recent()};
      if (!sent.insert(one).second) continue;
      storage::PackVersion({one.key(), Timestamp(one.ts), one.deleted(), one.value()},
                           copy.mutable_versions());
      if (accepted && one.ts > live_.through()) {
        versions_.insert(one);
        live_.set_highest_stored(std::max(live_.highest_stored(), one.ts));
      }
      v1::RetryRecord& retry = *copy.add_retries();
      retry.set_kind(static_cast<v1::RetryRecord::Kind>(1 + rng_.Below(3)));
      retry.set_session(1 + rng_.Below(2));
      retry.set_sequence(1 + rng_.Below(3));
      if (retry.kind() == v1::RetryRecord::COMMITTED) retry.set_commit_ts(retry.sequence());
      if (retry.kind() == v1::RetryRecord::FENCED)
        retry.set_attempt(static_cast<uint32_t>(rng_.Below(4)));
      if (accepted) AddRetry(retry, &retries_);
    }
    ApplyControl(accepted);
  }

  // `readonly disable --arbiter-lost` stops a follower for good and removes its unfinished copies.
  void Abandon() {
    v1::LiveRole& own = *live_.mutable_role();
    for (const bool abandons : {true, false}) {
      v1::LiveRole& wanted = *Next().mutable_control()->mutable_live_role()->mutable_role() = own;
      wanted.set_epoch(own.epoch() + 1);
      wanted.set_mode(v1::LIVE_FENCED);
      wanted.set_abandoned(abandons);
      if (ApplyControl(abandons)) own.set_epoch(wanted.epoch());
      own.set_abandoned(true);
    }
    Copy();
    v1::UndoCopy& undo = *Next().mutable_control()->mutable_undo_copy();
    undo.set_above(Recent());
    undo.set_entries_max(3);
    undo.set_epoch(own.epoch() - 1);
    ApplyControl(false);
    undo.set_epoch(own.epoch());
    for (size_t left = versions_.size() + 2; left > 0; --left) {
      undo.set_after_key(Apply().undo_after);
      if (undo.after_key().empty()) break;
    }
    std::erase_if(versions_, [&undo](const NodeVersion& one) { return one.ts > undo.above(); });
    CheckState();
    CheckGraph(/*with_digest=*/false);
  }

  void CheckState() {
    v1::LiveShard live = stored_.live();
    live.clear_digest();
    ExpectSame("the state of the migration", live_, live);
    Expect("the read floor", read_floor_, stored_.read_floor());
    Expect("the closed timestamp", closed_, stored_.closed());
    Expect("reading", Backfills() ? "refused" : "allowed",
           stored_.import().unreadable() ? "refused" : "allowed");
    const storage::KeyRange keys =
        storage::PrefixRange(storage::ShardKey(storage::Tag::kShardMeta, kShard, "hold/"));
    size_t holds = 0;
    for (const auto it = engine_.Iterate(keys.begin, keys.end); it->Valid(); it->Next(), ++holds) {
      auto found = RecordOrEmpty<v1::ShardHold>(it->value());
      found.set_expires_ms(std::min(found.expires_ms(), kAmple));
      v1::ShardHold& hold = holds_[found.id()];
      // HoldWatch judges the budget, and how far a hold advances.
      hold.set_over_budget(hold.over_budget() || found.over_budget());
      if (entry_.control().advance_hold().id() == found.id()) {
        hold.set_first_change(found.first_change());
        hold.set_bytes_at_start(found.bytes_at_start());
      }
      ExpectSame("a hold", hold, found);
    }
    Expect("the number of holds", holds_.size(), holds);
  }

  void CheckGraph(bool with_digest) {
    const storage::KeyRange keys = KeysOfSlots(storage::Tag::kNode, 0, kSlotCount - 1);
    size_t count = 0;
    for (const auto it = engine_.Iterate(keys.begin, keys.end); it->Valid(); it->Next()) ++count;
    Expect("the number of versions", versions_.size(), count);
    v1::ShardDigest found = stored_.live().digest();
    v1::ShardDigest expected;
    expected.set_cursor(found.cursor());
    expected.set_complete(found.complete());
    shard::LiveDigest digest(engine_, &expected);
    uint64_t last = 0;
    for (auto newest = versions_.rbegin(); newest != versions_.rend(); ++newest) {
      if (std::exchange(last, newest->node) == newest->node) continue;
      const std::string key = newest->key();
      if (!found.complete() && !found.awaits_scan() && key >= found.cursor()) continue;
      digest.NoteOnlyVersion({key, Timestamp(newest->ts), newest->deleted(), newest->value()});
    }
    if (!found.awaits_scan()) missing_.reset();
    if (found.awaits_scan()) {
      if (!missing_.has_value()) missing_ = expected;  // the wait begins with an empty digest
      shard::AddDigest(*missing_, &found);
      found.clear_awaits_scan();
    }
    if (with_digest) ExpectSame("the digest", expected, found);
  }

  // By kind, session and sequence: the commit timestamp, the attempt or the dropped sequence.
  using Retries = std::map<std::tuple<int, uint64_t, uint64_t>, uint64_t>;
  static void AddRetry(const v1::RetryRecord& retry, Retries* retries) {
    const bool mark = retry.kind() == v1::RetryRecord::DROPPED;
    uint64_t& value = (*retries)[{retry.kind(), retry.session(), mark ? 0 : retry.sequence()}];
    value = std::max(value, mark ? retry.sequence() : retry.commit_ts() + retry.attempt());
  }

  void CheckRetries() {
    Retries listed;
    v1::ListRetries page;
    page.set_entries_max(static_cast<uint32_t>(1 + rng_.Below(3)));
    for (size_t left = retries_.size() + 1; left > 0; --left) {
      v1::ShardControlReply reply;
      shard::ListRetryRecords(kShard, engine_, page, &reply).IgnoreError();
      for (const v1::RetryRecord& retry : reply.retries()) AddRetry(retry, &listed);
      page.set_after(reply.retries_after());
      if (page.after().empty()) break;
    }
    Expect("the retry records", "those stored", listed == retries_ ? "those stored" : "others");
  }

  Random& rng_;
  std::optional<v1::ShardDigest> missing_;  // from the digest, while it awaits a scan
  const shard::ShardStateMachine machine_{kShard};
  storage::MemoryKv engine_;
  HoldWatch watch_;
  v1::ShardCommand entry_;
  v1::ShardStateRecord stored_;
  MaybeViolation violation_;
  uint32_t index_ = 0;
  uint64_t now_ = 10;  // no version is above it
  uint64_t last_hold_ = 3;

  // The model.
  v1::LiveShard live_;
  std::set<NodeVersion> versions_;
  Retries retries_;
  std::map<std::string, v1::ShardHold> holds_;
  uint64_t ended_ = 0;  // holds that were requested until then are refused
  uint64_t clock_ms_ = 0;
  uint64_t start_floor_ = 0;
  uint64_t read_floor_ = 0;
  uint64_t closed_ = 0;
};

}  // namespace

MaybeViolation TryEntries(Random& rng) {
  for (int i = 0; i < kShards; ++i) {
    if (auto violation = EntryTrial(rng).Run()) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
