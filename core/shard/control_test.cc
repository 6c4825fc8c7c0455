// Goal: the change log, holds, the write fence and imports keep their rules on one shard.
// Method: one directed sequence of entries for each rule, which must fail with the rule's mutant.
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/graph/codec.h"
#include "core/shard/change_log.h"
#include "core/shard/control_reply.h"
#include "core/shard/hold_table.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

std::string Key(uint64_t node) { return storage::NodeKey(ElementId(node)); }

v1::TxnPart WriteOf(uint64_t node, bool tombstone = false) {
  v1::TxnPart part;
  v1::TxnWrite* const write = part.add_writes();
  write->set_key(Key(node));
  write->set_tombstone(tombstone);
  if (!tombstone) write->set_value(graph::EncodeNode({ElementId(node), {}, {}}));
  return part;
}

// A shard at cluster version 2. The methods that return a bool say whether the entry was accepted.
class Shard : public Machine {
 public:
  explicit Shard(bool upgraded = true) {
    if (upgraded) Upgrade();
  }
  void Upgrade() {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::migration));
    Run(command);
  }
  bool Control(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    const ApplyResult result = Run(command);
    undo_after = result.undo_after;
    return !result.control_refused;
  }
  bool Take(const std::string& id, uint64_t taken_at, uint64_t budget = 1 << 20) {
    v1::ShardControl control;
    control.mutable_take_hold()->set_duration_ms(1000);
    v1::ShardHold* const hold = control.mutable_take_hold()->mutable_hold();
    hold->set_id(id);
    hold->set_taken_at(taken_at);
    hold->set_keeps_changes(true);
    hold->set_keeps_versions_from(taken_at);
    hold->set_budget_bytes(budget);
    return Control(control);
  }
  bool Renew(const std::string& id, uint64_t duration_ms, bool finish = false) {
    v1::ShardControl control;
    control.mutable_renew_hold()->set_id(id);
    control.mutable_renew_hold()->set_duration_ms(duration_ms);
    control.mutable_renew_hold()->set_timestamp(9);
    control.mutable_renew_hold()->set_finish(finish);
    return Control(control);
  }
  bool Release(const std::string& id) {
    v1::ShardControl control;
    control.mutable_release_hold()->set_id(id);
    return Control(control);
  }
  void AdvanceClock(uint64_t ms) {
    v1::ShardControl control;
    control.set_advance_hold_clock(ms);
    Control(control);
  }
  void Close(uint64_t ts) {
    v1::ShardControl control;
    control.set_close(ts);
    Control(control);
  }
  bool SetFence(uint64_t epoch, bool enabled) {
    v1::ShardControl control;
    control.mutable_write_fence()->set_epoch(epoch);
    control.mutable_write_fence()->set_enabled(enabled);
    return Control(control);
  }
  bool Step(uint64_t token, v1::ImportStep step, uint64_t through = 0, uint64_t floor = 0) {
    v1::ShardControl control;
    control.mutable_import_step()->set_token(token);
    control.mutable_import_step()->set_step(step);
    control.mutable_import_step()->set_visible_through(through);
    control.mutable_import_step()->set_floor(floor);
    return Control(control);
  }
  bool Import(uint64_t token, uint64_t node, uint64_t ts, bool tombstone = false) {
    v1::ShardControl control;
    control.mutable_import_versions()->set_token(token);
    v1::ImportedVersion* const version = control.mutable_import_versions()->add_versions();
    version->set_key(Key(node));
    version->set_commit_ts(ts);
    version->set_tombstone(tombstone);
    return Control(control);
  }
  v1::ShardControlReply Reply() const { return *ReadControlReply(kShard, engine()); }
  // The commit timestamps of the stored records; negative for a deletion.
  std::vector<int64_t> Logged() const {
    v1::ReadChanges all;
    all.set_end(1000);
    std::vector<int64_t> logged;
    const v1::ChangePage page = *ReadChanges(kShard, engine(), all, {1000, 1 << 20});
    for (const v1::ChangeRecord& record : page.records()) {
      const auto ts = static_cast<int64_t>(record.commit_ts());
      logged.push_back(record.writes(0).tombstone() ? -ts : ts);
    }
    return logged;
  }

  std::string undo_after;
};

using Log = std::vector<int64_t>;

TEST(ChangeLogTest, NothingIsLoggedOrRewrittenWithoutAHold) {
  Shard shard;
  shard.Commit(1, 2, WriteOf(1));
  const std::string state = **shard.engine().Get(StateKey(kShard));
  EXPECT_EQ(shard.Commit(3, 4, WriteOf(2)), v1::VERDICT_DONE);
  EXPECT_EQ(shard.Logged(), Log());
  EXPECT_EQ(**shard.engine().Get(StateKey(kShard)), state);
}

TEST(ChangeLogTest, HasCommitsResolutionsAndDeletionsInLogOrder) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C1.logs-deletes", [] {
    Shard shard;
    shard.Take("a", 1);
    shard.Prepare(2, WriteOf(2));
    shard.Prepare(3, WriteOf(3));
    shard.Commit(5, 6, WriteOf(1));
    shard.Resolve(2, v1::TXN_COMMITTED, 4);
    shard.Resolve(3, v1::TXN_ABORTED, 0);
    shard.Commit(7, 8, WriteOf(1, true));
    return shard.Logged() == Log{6, 4, -8} && shard.Reply().next_change() == 3;
  }));
}

TEST(ChangeLogTest, RecordsHaveTheirGoldenBytes) {
  Shard shard;
  shard.Take("a", 1);
  shard.Commit(2, 3, WriteOf(1));
  const auto hex = [&shard](absl::string_view key) {
    return absl::BytesToHexString(shard.engine().Get(absl::HexStringToBytes(key))->value_or(""));
  };
  EXPECT_EQ(hex("00004300000000000000000000"),
            "0110031a140a0d00004e15a400000000000000011203010000");
  EXPECT_EQ(hex("00004d0000686f6c642f61"), "010a01611801280130013880804060e807");
}

TEST(ChangeLogTest, AClosedTimestampRefusesCommits) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C2.close", [] {
    Shard shard;
    shard.Close(10);
    return shard.Commit(5, 10, WriteOf(1)) == v1::VERDICT_CONFLICT &&
           shard.Commit(6, 11, WriteOf(2)) == v1::VERDICT_DONE;
  }));
}

TEST(ChangeLogTest, APrepareHoldsTheResolvedTimestampBack) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C2.prepares-hold-back", [] {
    Shard shard;
    shard.Close(3);
    shard.Prepare(4, WriteOf(1));
    shard.Close(10);
    shard.Prepare(11, WriteOf(2));
    const bool held = shard.Reply().resolved() == 3;
    shard.Resolve(4, v1::TXN_COMMITTED, 7);
    return held && shard.Reply().resolved() == 10;
  }));
}

TEST(HoldTest, RecordsStayUntilTheOldestHoldEnds) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C3.keeps-changes", [] {
    Shard shard;
    shard.Take("a", 1);
    shard.Commit(2, 3, WriteOf(1));
    shard.Take("b", 4);
    shard.Commit(5, 6, WriteOf(2));
    const bool both = shard.Logged() == Log{3, 6};
    shard.Release("a");
    const bool second = shard.Logged() == Log{6};
    shard.Release("b");
    return both && second && shard.Logged().empty();
  }));
}

TEST(HoldTest, VersionsStayUntilTheFileIsFinished) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C3.keeps-versions", [] {
    Shard shard;
    shard.Take("a", 5);
    shard.RaiseFloors(100, 0, 100);
    const bool held = shard.State().read_floor == Timestamp(5);
    shard.Renew("a", 1000, /*finish=*/true);
    shard.RaiseFloors(100, 0, 100);
    return held && shard.State().read_floor == Timestamp(100);
  }));
}

TEST(HoldTest, AHoldThatHasExpiredDoesNotComeBack) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C3.ended-stays-ended", [] {
    Shard shard;
    shard.Take("a", 5);
    shard.AdvanceClock(999);
    const bool renewed = shard.Renew("a", 1000);
    shard.AdvanceClock(1998);
    const bool kept = shard.Reply().holds_size() == 1;
    shard.AdvanceClock(1999);
    return renewed && kept && !shard.Renew("a", 1000) && !shard.Take("a", 5) && shard.Take("b", 6);
  }));
}

TEST(HoldTest, ALateRenewalDoesNotShortenAFinishedHold) {
  Shard shard;
  shard.Take("a", 5);
  shard.Renew("a", 50'000, /*finish=*/true);
  shard.Renew("a", 1000);
  shard.AdvanceClock(40'000);
  EXPECT_EQ(shard.Reply().holds_size(), 1);
}

TEST(HoldTest, AHoldOverItsBudgetKeepsNothingAndSaysSo) {
  Shard shard;
  shard.Take("a", 1, /*budget=*/20);
  shard.Commit(2, 3, WriteOf(1));
  EXPECT_EQ(shard.Logged(), Log{3});
  shard.Commit(4, 5, WriteOf(2));
  EXPECT_EQ(shard.Logged(), Log());
  EXPECT_TRUE(shard.Reply().holds(0).over_budget());
  EXPECT_FALSE(shard.Renew("a", 1000));
  EXPECT_EQ(shard.State().versions_held_from, Timestamp());
}

TEST(HoldTest, TheNumberOfHoldsIsLimited) {
  Shard shard;
  for (size_t i = 1; i <= kHoldsMax; ++i) ASSERT_TRUE(shard.Take(std::to_string(i), i));
  EXPECT_FALSE(shard.Take("more", kHoldsMax + 1));
}

TEST(WriteFenceTest, RefusesNewWritesButLetsPreparedOnesCommit) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M2.fence-refuses", [] {
    Shard shard;
    shard.Commit(1, 2, WriteOf(1));
    shard.Prepare(3, WriteOf(2), /*home=*/true);
    shard.SetFence(4, true);
    const bool refused = shard.Commit(5, 6, WriteOf(3)) == v1::VERDICT_READ_ONLY &&
                         shard.Prepare(7, WriteOf(4)) == v1::VERDICT_READ_ONLY;
    const bool settled = shard.Commit(1, 2, WriteOf(1)) == v1::VERDICT_DONE &&
                         shard.Decide(3, 8) == v1::TXN_COMMITTED;
    shard.SetFence(9, false);
    // The refusal was final, also for a delayed copy of the request.
    return refused && settled && shard.Commit(5, 10, WriteOf(3)) == v1::VERDICT_REFUSED &&
           shard.Commit(11, 12, WriteOf(3)) == v1::VERDICT_DONE;
  }));
}

TEST(WriteFenceTest, TheHighestEpochWins) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M2.epoch", [] {
    Shard shard;
    shard.SetFence(9, true);
    return !shard.SetFence(4, false) && shard.State().write_fence.enabled();
  }));
}

TEST(ImportTargetTest, ClientWritesAreRememberedAlsoFromBeforeTheUpgrade) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.own-writes", [] {
    Shard shard;
    const bool before = shard.Reply().written();
    shard.Commit(1, 2, WriteOf(1));
    return !before && shard.Reply().written();
  }));
  Shard old(/*upgraded=*/false);
  old.Commit(1, 2, WriteOf(1));
  old.RaiseFloors(100, 100);
  old.Upgrade();
  EXPECT_TRUE(old.Reply().written());
}

TEST(ImportTargetTest, ClientWritesAreRefusedUntilTheEnd) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.import-blocks-writes", [] {
    Shard shard;
    shard.Step(1, v1::IMPORT_BLOCK);
    const bool refused = shard.Commit(1, 2, WriteOf(1)) == v1::VERDICT_READ_ONLY;
    shard.Step(1, v1::IMPORT_END);
    shard.Step(1, v1::IMPORT_COPY);  // delayed
    return refused && shard.Commit(3, 4, WriteOf(1)) == v1::VERDICT_DONE;
  }));
}

TEST(ImportTargetTest, PassesAFenceAndAcceptsOnlyNewVersionsOfTheRunningImport) {
  Shard shard;
  shard.SetFence(1, true);
  shard.Step(2, v1::IMPORT_COPY, /*through=*/10);
  EXPECT_TRUE(shard.Import(2, 1, 11));
  EXPECT_TRUE(shard.Import(2, 2, 10));
  EXPECT_FALSE(shard.Import(1, 3, 11));
  EXPECT_FALSE(shard.Step(1, v1::IMPORT_END));
  shard.Step(2, v1::IMPORT_SEAL);
  EXPECT_FALSE(shard.Import(2, 4, 11));
  EXPECT_TRUE(shard.HasVersion(Key(1), 11));
  EXPECT_FALSE(shard.Live(Key(2)) || shard.Live(Key(3)) || shard.Live(Key(4)));
}

TEST(ImportTargetTest, ATombstoneIsNotCollectedBeforeTheVersionThatItHidesArrives) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.import-collects-nothing", [] {
    Shard shard;
    shard.RaiseFloors(100, 0, 100);
    shard.Step(1, v1::IMPORT_COPY);
    shard.Import(1, 1, 20, /*tombstone=*/true);
    shard.Collect(100);
    shard.Import(1, 1, 15);
    return !shard.Live(Key(1));
  }));
}

TEST(ImportTargetTest, ASealedShardIsUnreadableUntilTheEnd) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.import-seals", [] {
    Shard shard;
    shard.Step(1, v1::IMPORT_COPY);
    shard.Step(1, v1::IMPORT_SEAL);
    const bool sealed = shard.State().import.unreadable();
    shard.Step(1, v1::IMPORT_END);
    return sealed && !shard.State().import.unreadable();
  }));
}

TEST(ImportTargetTest, TheEndStopsEarlierTransactionsAndHolds) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.import-ends-readers", [] {
    Shard shard;
    shard.Take("a", 1);
    shard.Step(1, v1::IMPORT_COPY);
    shard.Import(1, 1, 5);
    shard.Step(1, v1::IMPORT_END, 0, /*floor=*/50);
    return shard.Commit(40, 60, WriteOf(1)) == v1::VERDICT_TOO_OLD &&
           shard.State().read_floor == Timestamp(50) && shard.Reply().holds().empty();
  }));
}

TEST(ImportTargetTest, AnAbortRemovesTheImportedVersionsInPages) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-M1.abort-undoes", [] {
    Shard shard;
    shard.Step(1, v1::IMPORT_COPY);
    shard.Import(1, 1, 5);
    shard.Step(2, v1::IMPORT_COPY, /*through=*/10);
    shard.Import(2, 1, 12, /*tombstone=*/true);
    shard.Import(2, 2, 13);
    v1::ShardControl undo;
    undo.mutable_undo_import()->set_token(2);
    undo.mutable_undo_import()->set_entries_max(1);
    do {
      shard.Control(undo);
      undo.mutable_undo_import()->set_after_key(shard.undo_after);
    } while (!shard.undo_after.empty());
    return shard.Live(Key(1)) && !shard.Live(Key(2));
  }));
}

}  // namespace
}  // namespace graphdb::shard
