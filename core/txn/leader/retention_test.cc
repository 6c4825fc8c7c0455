// The clock of retention against a list of all its samples, and collection under changing leaders.
#include <cstdint>

#include "core/shard/cluster_version.h"
#include "core/shard/planted.h"
#include "core/txn/leader/retention_clock.h"
#include "core/txn/testing/leader_testing.h"

namespace graphdb::txn {
namespace {

// The timestamp of period p is p.
TEST(RetentionTest, TheClockStaysSmallAndNeverOverstatesAnAge) {
  constexpr uint64_t kPeriods = 50'000;
  RetentionClock clock;
  for (uint64_t period = 1; period <= kPeriods; ++period) {
    clock.Tick(Timestamp(period));
    if (period % 100 == 0) clock = RetentionClock(clock.Store());
  }
  EXPECT_LT(clock.Store().periods_size(), 200);
  for (const uint32_t ago : {0u, 1u, 60u, 1320u, 40'000u}) {
    EXPECT_LE(clock.Ago(ago).value(), kPeriods - ago);
    EXPECT_GE(clock.Ago(ago).value(), kPeriods - ago - ago / 8 - 1);
    EXPECT_LE(clock.AgeOf(Timestamp(kPeriods - ago)), ago);
  }
  EXPECT_EQ(clock.Ago(kPeriods), Timestamp());
}

TEST(RetentionTest, L5LeadersThatEachLastLessThanTheRetentionCollect) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L5.clock-survives", [] {
    ShardLeaderOptions options = Leader::CollectsSoon();
    options.version_retention_periods = 50;
    Leader l(options);
    for (uint32_t version = 2; version <= shard::kGarbageQueueClusterVersion; ++version) {
      l.Step(shard_event::ClusterVersion{version});
      l.ApplyAll();
    }
    for (uint64_t i = 0; i < 2; ++i) {
      l.Commit(i + 1, 1100 + 10 * i, 1);
      l.AnswerOracle(1105 + 10 * i);
      l.ApplyAll();
    }
    for (uint64_t leader = 1; leader <= 5; ++leader) {
      for (int period = 0; period < 16; ++period) {
        l.FireTimers();
        l.ApplyAll();
      }
      EXPECT_TRUE(leader > 3 || l.Versions(1) == 2) << "within the retention";
      l.Step(shard_event::LostLeadership{});
      l.Lead(2000 * leader);
    }
    const bool collected = l.Versions(1) == 1;
    for (int i = 0; i < 3; ++i) l.LetTimePass();
    const size_t proposals = l.Proposals();
    l.LetTimePass();
    EXPECT_EQ(l.Proposals(), proposals) << "an idle shard";
    return collected;
  }));
}

}  // namespace
}  // namespace graphdb::txn
