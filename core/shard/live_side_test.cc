// Goal: the entries of a live migration keep their rules on one shard.
// Method: one directed sequence of entries for each rule, which must fail with the rule's mutant.
#include "core/shard/live_side.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/shard/change_log.h"
#include "core/shard/control_reply.h"
#include "core/shard/index/counts.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/retry_records.h"
#include "core/shard/testing/machine.h"
#include "core/storage/packed_versions.h"

namespace graphdb::shard {
namespace {

std::string Key(uint64_t node) { return storage::NodeKey(ElementId(node)); }
std::string Record(uint64_t node, const std::string& label) {
  return graph::EncodeNode({ElementId(node), {label}, {}});
}

v1::TxnPart WriteOf(uint64_t node, const std::string& label = "A") {
  v1::TxnPart part;
  v1::TxnWrite* const write = part.add_writes();
  write->set_key(Key(node));
  write->set_tombstone(label.empty());
  if (!label.empty()) write->set_value(Record(node, label));
  return part;
}

// An empty label stands for a tombstone.
std::string Packed(uint64_t node, uint64_t ts, const std::string& label = "A") {
  std::string packed;
  storage::PackVersion({Key(node), Timestamp(ts), label.empty(), Record(node, label)}, &packed);
  return packed;
}

v1::SetLiveRole Role(v1::LiveMode mode, uint64_t epoch, uint64_t stream, uint64_t base = 0) {
  v1::SetLiveRole set;
  set.mutable_role()->set_migration_id("m");
  set.mutable_role()->set_mode(mode);
  set.mutable_role()->set_epoch(epoch);
  set.mutable_role()->set_stream(stream);
  set.set_attach(true);
  set.set_base(base);
  set.mutable_hold()->set_id("h");
  set.mutable_hold()->set_budget_bytes(1 << 20);
  return set;
}

// The methods that return a bool say whether the entry was accepted.
class Side : public Machine {
 public:
  Side() {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::migration));
    Run(command);
  }
  explicit Side(v1::LiveMode mode, uint64_t base = 0) : Side() { Set(Role(mode, 1, 1, base)); }

  bool Control(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    return !Run(command).control_refused;
  }
  bool Set(const v1::SetLiveRole& set) {
    v1::ShardControl control;
    *control.mutable_live_role() = set;
    return Control(control);
  }
  bool Apply(const std::string& versions, uint64_t through = 0, uint64_t stream = 1) {
    v1::ShardControl control;
    control.mutable_apply_copy()->set_stream(stream);
    control.mutable_apply_copy()->set_versions(versions);
    control.mutable_apply_copy()->set_through(through);
    return Control(control);
  }
  // Receives every retry record of `other`, one page of one record at a time.
  void CopyRetries(const Side& other) {
    v1::ListRetries page;
    page.set_entries_max(1);
    do {
      v1::ShardControlReply reply;
      EXPECT_TRUE(ListRetryRecords(kShard, other.engine(), page, &reply).ok());
      v1::ShardControl control;
      control.mutable_apply_copy()->set_stream(1);
      control.mutable_apply_copy()->set_age(50);
      *control.mutable_apply_copy()->mutable_retries() = reply.retries();
      EXPECT_TRUE(Control(control));
      page.set_after(reply.retries_after());
    } while (!page.after().empty());
  }
  void StepDigest() {
    v1::ShardControl control;
    control.mutable_digest_step()->set_stream(Reply().live().role().stream());
    control.mutable_digest_step()->set_entries_max(2);
    EXPECT_TRUE(Control(control));
  }
  std::string Digest() {
    while (!Reply().live().digest().complete()) StepDigest();
    return Reply().live().digest().SerializeAsString();
  }
  void TakeSnapshotHold() {
    v1::ShardControl control;
    control.mutable_take_hold()->set_duration_ms(1000);
    v1::ShardHold* const hold = control.mutable_take_hold()->mutable_hold();
    hold->set_id("snapshot");
    hold->set_taken_at(1);
    hold->set_keeps_changes(true);
    hold->set_budget_bytes(1 << 20);
    EXPECT_TRUE(Control(control));
  }
  v1::ShardControlReply Reply() const { return *ReadControlReply(kShard, engine()); }
  int Logged() const {
    v1::ReadChanges all;
    all.set_end(1000);
    return ReadChanges(kShard, engine(), all, {1000, 1 << 30})->records_size();
  }
};

TEST(LiveRoleTest, OnlyAPrimaryAcceptsWrites) {
  EXPECT_EQ(Side(v1::LIVE_PRIMARY).Commit(1, 2, WriteOf(1)), v1::VERDICT_DONE);
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.follower-refuses", [] {
    return Side(v1::LIVE_FOLLOWER).Commit(1, 2, WriteOf(1)) == v1::VERDICT_MOVED;
  }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.fence-refuses", [] {
    Side side(v1::LIVE_PRIMARY);
    side.Set(Role(v1::LIVE_FENCED, 2, 1));
    return side.Prepare(1, WriteOf(1)) == v1::VERDICT_MOVED;
  }));
}

TEST(LiveRoleTest, AFollowerRedirectsAWriteBelowItsFloor) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.follower-redirects", [] {
    Side side(v1::LIVE_FOLLOWER);
    side.RaiseFloors(100, 100);
    return side.Commit(1, 2, WriteOf(1)) == v1::VERDICT_MOVED &&
           side.Prepare(3, WriteOf(1)) == v1::VERDICT_MOVED;
  }));
}

TEST(LiveRoleTest, AForgottenCommitIsNotRedirected) {
  Side side(v1::LIVE_PRIMARY);
  ASSERT_EQ(side.Commit(1, 2, WriteOf(1)), v1::VERDICT_DONE);
  side.RaiseFloors(100, 100);
  side.Set(Role(v1::LIVE_FENCED, 2, 1));
  EXPECT_EQ(side.Commit(1, 2, WriteOf(1)), v1::VERDICT_TOO_OLD);
}

TEST(LiveRoleTest, ADelayedRoleHasNoEffect) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.epoch", [] {
    Side side(v1::LIVE_PRIMARY);
    return side.Set(Role(v1::LIVE_FENCED, 2, 1)) && !side.Set(Role(v1::LIVE_PRIMARY, 1, 1));
  }));
}

TEST(LiveRoleTest, AnotherMigrationCanNeitherTakeOverNorEndTheRole) {
  Side side(v1::LIVE_PRIMARY);
  for (const v1::LiveMode mode : {v1::LIVE_NONE, v1::LIVE_PRIMARY, v1::LIVE_FOLLOWER}) {
    v1::SetLiveRole other = Role(mode, 9, 9);
    other.mutable_role()->set_migration_id("other");
    EXPECT_FALSE(side.Set(other)) << mode;
  }
}

TEST(LiveRoleTest, ANewPrimaryRefusesTransactionsThatBeganEarlier) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.serves-from", [] {
    Side side(v1::LIVE_FOLLOWER, 5);
    v1::SetLiveRole primary = Role(v1::LIVE_PRIMARY, 2, 2, 5);
    primary.set_serves_from(10);
    side.Set(primary);
    return side.Commit(9, 11, WriteOf(1)) == v1::VERDICT_CONFLICT &&
           side.Commit(12, 13, WriteOf(1)) == v1::VERDICT_DONE && side.Logged() == 1;
  }));
}

TEST(LiveRoleTest, AnAbandonedFollowerKeepsOnlyWholeTransactions) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.arbiter-lost-undoes", [] {
    Side side(v1::LIVE_FOLLOWER, 5);
    side.Apply(Packed(1, 6) + Packed(2, 8));
    v1::SetLiveRole abandon = Role(v1::LIVE_FENCED, 100, 0);
    abandon.mutable_role()->set_abandoned(true);
    v1::ShardControl undo;
    undo.mutable_undo_copy()->set_epoch(100);
    undo.mutable_undo_copy()->set_above(7);
    undo.mutable_undo_copy()->set_entries_max(100);
    return !side.Control(undo) && side.Set(abandon) && !side.Apply(Packed(3, 9)) &&
           !side.Set(Role(v1::LIVE_FOLLOWER, 101, 1)) && side.Control(undo) && side.Live(Key(1)) &&
           !side.Live(Key(2));
  }));
}

TEST(LiveStreamTest, APrimaryKeepsRecordsUntilTheFollowerHasThem) {
  Side side;
  side.TakeSnapshotHold();
  side.Commit(1, 2, WriteOf(1));
  v1::SetLiveRole primary = Role(v1::LIVE_PRIMARY, 1, 1, 1);
  primary.set_inherit_hold("snapshot");
  side.Set(primary);
  v1::ShardControl control;
  control.mutable_release_hold()->set_id("snapshot");
  side.Control(control);
  side.Commit(3, 4, WriteOf(2));
  EXPECT_EQ(side.Logged(), 2);
  control.mutable_close_stream()->set_stream(2);
  control.mutable_close_stream()->set_first_needed(1);
  EXPECT_FALSE(side.Control(control));
  control.mutable_close_stream()->set_stream(1);
  EXPECT_TRUE(side.Control(control));
  EXPECT_EQ(side.Logged(), 1);
}

TEST(LiveStreamTest, NoHoldIsInheritedFromOneThatHasEnded) {
  Side side;
  v1::SetLiveRole primary = Role(v1::LIVE_PRIMARY, 1, 1, 1);
  primary.set_inherit_hold("snapshot");
  side.Set(primary);
  EXPECT_TRUE(side.Reply().holds().empty());
}

TEST(LiveStreamTest, AFollowerEndsTheHoldsOfDeltas) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C3.follower-ends-deltas", [] {
    Side side;
    side.TakeSnapshotHold();
    side.Set(Role(v1::LIVE_FOLLOWER, 1, 1, 5));
    return !side.Reply().holds(0).keeps_changes();
  }));
}

TEST(LiveStreamTest, AFollowerRefusesAnEarlierStream) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.stream-token", [] {
    Side side(v1::LIVE_FOLLOWER);
    side.Set(Role(v1::LIVE_FOLLOWER, 2, 2));
    return !side.Apply(Packed(1, 5)) && side.Apply(Packed(1, 5), 0, 2);
  }));
}

TEST(LiveStreamTest, ABackfillRemovesTheGraphAndHidesItUntilItIsComplete) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.backfill-clears", [] {
    Side side;
    side.Commit(1, 2, WriteOf(1));
    side.Set(Role(v1::LIVE_FOLLOWER, 1, 1));
    return !side.Live(Key(1));
  }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M5.backfill-unreadable", [] {
    Side side(v1::LIVE_FOLLOWER);
    const bool hidden = side.State().import.unreadable();
    side.Apply("", 7);
    return hidden && !side.State().import.unreadable() && side.State().read_floor == Timestamp(7);
  }));
}

// The backfill at 7 lacks a node that was created at 5 and deleted at 6. The log has both.
TEST(LiveStreamTest, VersionsThatTheCopyCoversAreIgnored) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.ignores-applied", [] {
    Side side(v1::LIVE_FOLLOWER);
    side.Apply(Packed(1, 5), 7);
    return !side.Live(Key(1));
  }));
}

TEST(LiveStreamTest, TheFollowersOwnTimestampsDoNotRaiseItsReadFloor) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.follower-keeps-versions", [] {
    Side side;
    side.RaiseFloors(900, 0, 900);
    side.Set(Role(v1::LIVE_FOLLOWER, 1, 1, 5));
    side.RaiseFloors(1000, 0, 1000);
    return side.State().read_floor == Timestamp(5);
  }));
}

TEST(LiveStreamTest, MalformedVersionsAreRefusedWithoutEffect) {
  const std::string whole = Packed(1, 5) + Packed(2, 6);
  for (size_t size = Packed(1, 5).size() + 1; size < whole.size(); ++size) {
    Side side(v1::LIVE_FOLLOWER);
    EXPECT_FALSE(side.Apply(whole.substr(0, size))) << size;
    EXPECT_FALSE(side.Live(Key(1)));
  }
  std::string not_a_key;
  storage::PackVersion({"state", Timestamp(5), false, "x"}, &not_a_key);
  EXPECT_FALSE(Side(v1::LIVE_FOLLOWER).Apply(not_a_key));
}

TEST(LiveStreamTest, PackedVersionsHaveTheirGoldenBytes) {
  std::string packed;
  storage::PackVersion({Key(1), Timestamp(300), false, "v"}, &packed);
  storage::PackVersion({Key(1), Timestamp(2), true, {}}, &packed);
  EXPECT_EQ(absl::BytesToHexString(packed),
            "0d00004e15a40000000000000001ac02000176"
            "0d00004e15a400000000000000010201");
}

TEST(LiveRetryTest, OnlyThePrimarySettlesAnUnknownOutcome) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.only-primary-settles", [] {
    Side side(v1::LIVE_PRIMARY);
    side.Commit(1, 2, WriteOf(1), 1);
    side.Set(Role(v1::LIVE_FENCED, 2, 1));
    return side.Fence(1, 5).fence == v1::FENCE_FOUND && side.Fence(2, 6).fence == v1::FENCE_MOVED;
  }));
}

// Sequence 1 was dropped, 2 has committed, and 3 was fenced by a retry.
Side AfterCutover() {
  Side old(v1::LIVE_PRIMARY);
  old.Commit(1, 2, WriteOf(1), 1);
  old.RaiseFloors(3, 3);
  old.Commit(4, 5, WriteOf(2), 2);
  old.Fence(3, 6, 1);
  Side next(v1::LIVE_FOLLOWER, 6);
  next.CopyRetries(old);
  next.Set(Role(v1::LIVE_PRIMARY, 2, 2, 6));
  return next;
}

TEST(LiveRetryTest, ARetryOfAForgottenSessionDoesNotRunAfterACutover) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.carries-floors", [] {
    v1::ShardCommand upgrade;
    upgrade.mutable_cluster_version()->set_version(VersionWith(&Features::forgotten_sessions));
    Side old(v1::LIVE_PRIMARY);
    old.Run(upgrade);
    old.Commit(1, 2, WriteOf(1), 1);
    for (uint64_t floor = 3; floor < 20; ++floor) {
      v1::ShardCommand command;
      command.mutable_raise_floors()->set_start_ts_floor(3);
      command.mutable_raise_floors()->set_dedupe_floor(3);
      command.mutable_raise_floors()->mutable_marks()->set_expired_below(floor);
      old.Run(command);
    }
    EXPECT_EQ(old.engine().map().count(DroppedKey(kShard, 5)), 0u);
    Side next(v1::LIVE_FOLLOWER, 6);
    next.Run(upgrade);
    next.CopyRetries(old);
    next.Set(Role(v1::LIVE_PRIMARY, 2, 2, 6));
    return next.Fence(1, 60, 1).fence == v1::FENCE_UNKNOWN;
  }));
}

TEST(LiveRetryTest, ARetryAcrossACutoverTakesEffectOnce) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.carries-marks", [] {
    return AfterCutover().Fence(1, 60, 1).fence == v1::FENCE_UNKNOWN;
  }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.carries-results", [] {
    const ApplyResult found = AfterCutover().Fence(2, 60, 1);
    return found.fence == v1::FENCE_FOUND && found.commit_ts == Timestamp(5) &&
           found.result == "result";
  }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M4.carries-fences", [] {
    return AfterCutover().Commit(60, 61, WriteOf(3), 3, true) == v1::VERDICT_FENCED;
  }));
}

TEST(LiveDigestTest, DependsOnValues) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M3.digest-covers-values", [] {
    Side one(v1::LIVE_FOLLOWER);
    Side other(v1::LIVE_FOLLOWER);
    one.Apply(Packed(1, 5, "A"));
    other.Apply(Packed(1, 5, "B"));
    return one.Digest() != other.Digest();
  }));
}

TEST(LiveDigestTest, AStepEndsAfterAboutAMebibyte) {
  Side side(v1::LIVE_PRIMARY);
  for (uint64_t node = 1; node <= 2; ++node) {
    v1::TxnPart part = WriteOf(node);
    part.mutable_writes(0)->set_value(std::string(1u << 20, 'v'));
    ASSERT_EQ(side.Commit(2 * node, 2 * node + 1, part), v1::VERDICT_DONE);
  }
  side.StepDigest();
  EXPECT_EQ(side.Reply().live().digest().nodes(), 1u);
}

// The primary scans between its writes. One follower receives them shuffled, repeated and in
// batches while it scans, and another as a backfill, which needs no scan.
TEST(LiveDigestTest, IsTheSameForAnyOrderOfWritesAndScans) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    Side primary(v1::LIVE_PRIMARY);
    std::vector<std::string> versions;
    for (uint64_t ts = 2; ts < 80; ts += 2) {
      const uint64_t node = 1 + random.Next() % 12;
      const std::string label(random.Next() % 3, 'L');
      ASSERT_EQ(primary.Commit(ts - 1, ts, WriteOf(node, label)), v1::VERDICT_DONE);
      versions.insert(versions.end(), 1 + random.Next() % 2, Packed(node, ts, label));
      if (random.Chance(1, 4)) primary.StepDigest();
    }
    Side shuffled(v1::LIVE_FOLLOWER, 1);
    Side late(v1::LIVE_FOLLOWER);
    std::string batch;
    while (!versions.empty()) {
      std::swap(versions.back(), versions[random.Next() % versions.size()]);
      batch += versions.back();
      versions.pop_back();
      if (!versions.empty() && random.Chance(2, 3)) continue;
      ASSERT_TRUE(shuffled.Apply(batch) && late.Apply(batch));
      batch.clear();
      if (random.Chance(1, 2)) shuffled.StepDigest();
    }
    ASSERT_EQ(primary.Digest(), late.Digest()) << "seed " << seed;
    ASSERT_EQ(shuffled.Digest(), late.Digest()) << "seed " << seed;
  }
}

class FeedSide : public Side {
 public:
  explicit FeedSide(v1::LiveMode mode, uint32_t version = VersionWith(&Features::integrity)) {
    SwitchTo(version);
    Set(Role(mode, 1, 1, mode == v1::LIVE_FOLLOWER ? 1 : 0));
  }

  void SwitchTo(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
  }
  bool TakeFeedHold(uint64_t follows_stream = 0, uint64_t budget_bytes = 1 << 24) {
    v1::ShardControl control;
    control.mutable_take_hold()->set_duration_ms(1000);
    control.mutable_take_hold()->set_follows_stream(follows_stream);
    v1::ShardHold* const hold = control.mutable_take_hold()->mutable_hold();
    hold->set_id("feed");
    hold->set_kind(v1::HOLD_FEED);
    hold->set_taken_at(1);
    hold->set_keeps_changes(true);
    hold->set_budget_bytes(budget_bytes);
    return Control(control);
  }
  // The last logged write.
  std::string Before() const {
    v1::ReadChanges all;
    all.set_end(1000);
    const v1::ChangePage page = *ReadChanges(kShard, engine(), all, {1000, 1 << 24});
    return page.records().empty() ? "none" : page.records().rbegin()->writes().rbegin()->before();
  }
};

TEST(LiveFeedTest, ATombstoneHasTheDeletedValueOnlyForTheFeedAndFromVersion10) {
  const auto before = [](uint32_t version, bool feed) {
    FeedSide side(v1::LIVE_PRIMARY, version);
    side.Commit(1, 2, WriteOf(1, "Last"));
    if (feed) side.TakeFeedHold();
    side.Commit(3, 4, WriteOf(1, ""));
    return side.Before();
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B8.logs-before", [&] {
    return before(VersionWith(&Features::integrity), true) == Record(1, "Last");
  }));
  EXPECT_EQ(before(VersionWith(&Features::integrity), false), "");
  EXPECT_EQ(before(VersionWith(&Features::operations), true), "");
}

TEST(LiveFeedTest, AFollowerLogsOnlyUnderTheHoldOfItsStream) {
  EXPECT_FALSE(FeedSide(v1::LIVE_FOLLOWER, VersionWith(&Features::operations)).TakeFeedHold(1));
  FeedSide side(v1::LIVE_FOLLOWER);
  side.Apply(Packed(1, 5));
  EXPECT_EQ(side.Logged(), 0);
  EXPECT_EQ(side.Reply().live().highest_stored(), 5U);
  EXPECT_FALSE(side.TakeFeedHold(0));
  EXPECT_FALSE(side.TakeFeedHold(2));
  EXPECT_TRUE(side.TakeFeedHold(1));
  side.Apply(Packed(1, 7) + Packed(2, 7) + Packed(3, 6));
  EXPECT_EQ(side.Logged(), 2);
}

TEST(LiveFeedTest, AFollowerFindsTheDeletedValueInTheSameEntry) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B8.same-entry", [] {
    FeedSide side(v1::LIVE_FOLLOWER);
    side.TakeFeedHold(1);
    side.Apply(Packed(1, 5, "First"));
    side.Apply(Packed(1, 6, "Last") + Packed(1, 7, ""));
    return side.Before() == Record(1, "Last");
  }));
}

TEST(LiveFeedTest, LargeDeletedValuesAreDividedAmongRecords) {
  FeedSide side(v1::LIVE_FOLLOWER);
  const std::string label(600'000, 'L');
  std::string tombstones;
  for (uint64_t node = 1; node <= 4; ++node) {
    side.Apply(Packed(node, 5, label));
    tombstones += Packed(node, 6, "");
  }
  side.TakeFeedHold(1);
  side.Apply(tombstones);
  EXPECT_EQ(side.Logged(), 2);
}

// Versions of 12 nodes arrive out of order, while the follower counts and after it has finished.
TEST(LiveStreamTest, AFollowerCountsAfterItsBackfillAndKeepsTheCounts) {
  Side side;
  v1::ShardCommand version;
  version.mutable_cluster_version()->set_version(VersionWith(&Features::delta_counts));
  side.Run(version);
  v1::ShardControl step;
  step.mutable_build_step()->set_timestamp(1);
  step.mutable_build_step()->set_entries_max(1);
  for (int i = 0; i < 10 && side.State().needs_build_step; ++i) side.Control(step);
  side.Set(Role(v1::LIVE_FOLLOWER, 1, 1));
  std::map<uint64_t, std::map<uint64_t, std::string>> labels;  // by node and timestamp
  for (uint64_t node = 1; node <= 12; ++node) {
    side.Apply(Packed(node, 5));
    labels[node][5] = "A";
  }
  EXPECT_FALSE(side.State().needs_build_step);
  side.Apply("", 7);
  for (uint64_t round = 0; round < 60; ++round) {
    if (round < 20) side.Control(step);
    const uint64_t node = 1 + round * 5 % 12;
    const uint64_t ts = 10 + round * 37 % 61;
    const char* const kinds[] = {"A", "B", "", "B", ""};
    side.Apply(Packed(node, ts, labels[node][ts] = kinds[round % 5]));
  }
  CountMap expected;
  for (const auto& [node, versions] : labels) {
    const std::string& label = versions.rbegin()->second;
    if (label.empty()) continue;
    ++expected[{Counted::kNodes, ""}];
    ++expected[{Counted::kNodes, label}];
  }
  CountMap stored;
  EXPECT_TRUE(AddEstimates(side.engine(), kShard, &stored).ok());
  EXPECT_EQ(stored, expected);
  side.Set(Role(v1::LIVE_PRIMARY, 2, 2, 80));
  EXPECT_FALSE(side.State().needs_build_step);
}

TEST(LiveFeedTest, AFollowerKnowsThatItHasStoredVersionsBeforeVersion10) {
  FeedSide side(v1::LIVE_FOLLOWER, VersionWith(&Features::operations));
  side.Apply(Packed(1, 5));
  EXPECT_EQ(side.Reply().live().highest_stored(), 0U);
  side.SwitchTo(VersionWith(&Features::integrity));
  EXPECT_TRUE(side.Reply().live().stored_earlier());
}

TEST(LiveFeedTest, TheOldPrimaryKeepsItsFeedUnlessItLeavesWithoutTheArbiter) {
  const auto logged = [](bool leaves) {
    FeedSide side(v1::LIVE_PRIMARY);
    side.TakeFeedHold();
    side.Commit(1, 2, WriteOf(1));
    side.Set(Role(v1::LIVE_FENCED, 2, 1));
    side.Set(Role(v1::LIVE_FOLLOWER, 3, 3, 4));
    side.Apply(Packed(2, 5), 4, 3);
    v1::SetLiveRole leave = Role(v1::LIVE_FENCED, 4, 3);
    leave.mutable_role()->set_abandoned(true);
    if (leaves) side.Set(leave);
    return side.Logged();
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B7.old-primary-keeps", [&] { return logged(false) == 2; }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B7.ends-without-arbiter", [&] { return logged(true) == 0; }));
}

// A follower that becomes the primary at timestamp 5, commits once, and follows again from 9.
void SwitchThereAndBack(FeedSide* side, uint32_t version) {
  side->SwitchTo(version);
  v1::SetLiveRole primary = Role(v1::LIVE_PRIMARY, 2, 2, 4);
  primary.set_serves_from(5);
  primary.mutable_backup_hold()->set_duration_ms(1000);
  v1::ShardHold& hold = *primary.mutable_backup_hold()->mutable_hold();
  hold.set_id("backup");
  hold.set_kind(v1::HOLD_BACKUP);
  hold.set_keeps_changes(true);
  hold.set_keeps_versions_from(4);
  hold.set_budget_bytes(1000);
  side->Set(primary);
  side->Commit(6, 7, WriteOf(1));
  side->Set(Role(v1::LIVE_FENCED, 3, 2));
  v1::SetLiveRole follower = Role(v1::LIVE_FOLLOWER, 4, 4, 9);
  follower.mutable_last_switch()->set_timestamp(9);
  side->Set(follower);
}

TEST(LiveBackupTest, TheCommitsOfAPrimaryOutlastItsRoleAndARepairFromVersion11) {
  const auto logged = [](uint32_t version) {
    FeedSide side(v1::LIVE_FOLLOWER);
    SwitchThereAndBack(&side, version);
    side.Apply(Packed(2, 10), 10, 4);
    side.Set(Role(v1::LIVE_FOLLOWER, 5, 5));
    return side.Logged();
  };
  const auto keeps = [&] { return logged(VersionWith(&Features::backup_switch)) == 1; };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B11.hold-with-role", keeps));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-B11.keeps-last-changes", keeps));
  EXPECT_EQ(logged(VersionWith(&Features::integrity)), 0);
}

TEST(LiveBackupTest, TheBudgetLimitsTheVersionsThatAFollowerKeepsForItsBackup) {
  FeedSide side(v1::LIVE_FOLLOWER);
  SwitchThereAndBack(&side, VersionWith(&Features::backup_switch));
  side.Apply(Packed(2, 10), 0, 4);
  ASSERT_EQ(side.Reply().holds_size(), 1);
  EXPECT_FALSE(side.Reply().holds(0).over_budget());
  side.Apply(Packed(2, 11, std::string(1000, 'A')), 0, 4);
  EXPECT_TRUE(side.Reply().holds(0).over_budget());
}

}  // namespace
}  // namespace graphdb::shard
