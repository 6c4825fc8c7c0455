// The clock of retention against a list of all its samples, and collection under changing leaders.
#include <cstdint>
#include <string>

#include "core/shard/cluster_version.h"
#include "core/shard/index/entries.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/txn/leader/retention_clock.h"
#include "core/txn/testing/leader_testing.h"

namespace graphdb::txn {
namespace {

void SwitchToQueue(Leader& l) {
  for (uint32_t version = 2; version <= shard::VersionWith(&shard::Features::garbage_queue);
       ++version) {
    l.Step(shard_event::ClusterVersion{version});
    l.ApplyAll();
  }
}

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
    SwitchToQueue(l);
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

v1::FenceState Retry(Leader& l, uint64_t session, uint64_t sequence, uint32_t attempt) {
  v1::ShardRequest request;
  request.mutable_fence()->set_session(session);
  request.mutable_fence()->set_sequence(sequence);
  request.mutable_fence()->set_fence_ts(9000);
  request.mutable_fence()->set_attempt(attempt);
  l.Request(100 + session, request);
  l.ApplyAll();
  return l.ReplyTo(100 + session)->fence().state();
}

TEST(RetentionTest, T7NoMarkExpiresWhileTheClusterIsHeldAtVersion10) {
  ShardLeaderOptions options = Leader::CollectsSoon();
  options.session_retention_periods = 2;
  options.expired_sessions_max = 0;
  Leader l(options);
  SwitchToQueue(l);
  for (uint64_t round = 0; round < 5; ++round) {
    v1::ShardRequest request = Leader::Writing(1100 + 100 * round, 1, false);
    request.mutable_commit()->mutable_txn()->set_session(1 + round);
    l.Request(1 + round, request);
    if (l.Asks() > 0) l.AnswerOracle(1105 + 100 * round);
    l.ApplyAll();
    l.LetTimePass();
  }
  EXPECT_EQ(Retry(l, 1, 1100, 1), v1::FENCE_UNKNOWN);
}

TEST(RetentionTest, T7AnOldRequestIdDoesNotRunWhereMarksWereRemovedWithoutARecord) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T7.unrecorded-marks", [] {
    constexpr uint32_t kAttemptAfterADay = 24 * 3600 * 200;
    Leader l;
    SwitchToQueue(l);
    EXPECT_EQ(Retry(l, 1, 1, kAttemptAfterADay), v1::FENCE_CLEAR);
    std::string& stored = l.engine().mutable_map()[shard::StateKey(kShard)];
    auto state = *shard::DecodeRecord<v1::ShardStateRecord>("state", stored);
    state.mutable_collection()->set_session_floor(500);
    stored = shard::EncodeRecord(state);
    EXPECT_EQ(Retry(l, 2, 1, kAttemptAfterADay - 1), v1::FENCE_CLEAR);
    return Retry(l, 3, 1, kAttemptAfterADay) == v1::FENCE_UNKNOWN;
  }));
}

TEST(RetentionTest, M4AShardBelowVersion11RefusesTheFloorsOfACopy) {
  Leader l;
  SwitchToQueue(l);
  v1::ShardRequest request;
  v1::RetryRecord* const floors = request.mutable_control()->mutable_apply_copy()->add_retries();
  floors->set_kind(v1::RetryRecord::FORGOTTEN);
  floors->mutable_forgotten()->set_sequence(1);
  l.Request(1, request);
  l.ApplyAll();
  EXPECT_EQ(l.ReplyTo(1)->status(), v1::SHARD_OLD_VERSION);
}

TEST(RetentionTest, TheAllowanceGrowsWhileAPartIsOpen) {
  Leader l(Leader::CollectsSoon());
  SwitchToQueue(l);
  v1::ShardRequest open;
  open.mutable_control()->mutable_build_step()->set_open_part(true);
  l.Request(100, open);
  l.ApplyAll();
  constexpr uint64_t kVersions = 20;
  for (uint64_t i = 0; i < kVersions + 32; ++i) {
    l.Commit(i + 1, 1100 + 10 * i, i < kVersions ? 1 : i);
    if (l.Asks() > 0) l.AnswerOracle(1105 + 10 * i);  // otherwise it has a spare timestamp
    l.ApplyAll();
    if (i >= kVersions) l.FireTimers();
    l.ApplyAll();
  }
  EXPECT_EQ(l.Versions(1), kVersions);
  v1::ShardRequest end;
  v1::IndexPart* const part = end.mutable_control()->mutable_build_step()->mutable_ingest_part();
  part->set_index(shard::kLabelIndexNumber);
  part->set_number(1);
  l.Request(101, end);
  l.ApplyAll();
  EXPECT_EQ(l.Versions(1), 1u);
}

TEST(RetentionTest, TheWalkOfUniqueKeysWaitsForTheEndOfTheirBuild) {
  Leader l(Leader::CollectsSoon());
  SwitchToQueue(l);
  v1::ShardRequest publish;
  v1::Schema* const schema = publish.mutable_control()->mutable_schema();
  schema->set_revision(1);
  schema->add_key_sets()->set_generation(shard::KeyGeneration(1, 0));
  l.Request(100, publish);
  l.ApplyAll();
  std::string key;
  for (char value = 'a'; key.empty() || storage::SlotOfKey(key) > Slot(15000); ++value) {
    key = shard::UniqueKeyOf(std::string(1, value), shard::KeyGeneration(1, 0));
  }
  for (uint64_t i = 0; i < 2; ++i) {
    v1::ShardRequest batch = Leader::Writing(1100 + 10 * i, 1, /*prepare=*/false);
    v1::TxnWrite* const write = batch.mutable_commit()->mutable_part()->mutable_writes(0);
    write->set_key(key);
    write->set_value(shard::EncodeHolder(ElementId(3)));
    l.Request(i + 1, batch);
    l.AnswerOracle(1105 + 10 * i);
    l.ApplyAll();
  }
  l.LetTimePass();
  EXPECT_EQ(l.Entries(storage::PrefixRange(key)), 2u);
  schema->set_revision(2);
  schema->mutable_key_sets(0)->set_complete_from(1200);
  l.Request(101, publish);
  l.ApplyAll();
  l.LetTimePass();
  EXPECT_EQ(l.Entries(storage::PrefixRange(key)), 1u);
}

}  // namespace
}  // namespace graphdb::txn
