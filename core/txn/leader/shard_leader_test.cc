// The rules that the leader's side of a shard keeps, one directed test each,
// over hand-made events; and each is shown to fail where its sentence is removed.
#include "core/txn/leader/shard_leader.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/keys.h"
#include "core/txn/testing/leader_testing.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

TEST(ShardLeaderTest, T2ReaderWaitsForAnUndecidedIntentAndAsksTheHome) {
  const auto rule = [] {
    Leader l;
    l.Prepare(1, 2000, 1);
    l.Read(2, 2500, 1);
    l.AnswerRound();
    if (l.ReplyTo(2) != nullptr) return false;
    l.FireTimers();
    if (l.sent().empty() || l.sent().back().slot != kElsewhere) return false;
    l.AnswerHome(v1::TXN_COMMITTED, 2400);
    l.ApplyAll();
    return l.ReplyTo(2) != nullptr && l.ReplyTo(2)->read().found_size() == 1;
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T2.reader-waits", rule));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T2.asks-home", rule));
}

TEST(ShardLeaderTest, AWrittenEdgeDropsItsListFromTheCache) {
  const auto rule = [] {
    Leader l;
    l.ReadOutEdges(1, 2000, 1);
    l.ReadOutEdges(2, 2100, 1);
    l.WriteEdge(3, 2200, 1);
    l.AnswerOracle(2300);
    l.ApplyAll();
    EXPECT_EQ(l.ReplyTo(3)->verdict().verdict(), v1::VERDICT_DONE) << l.ReplyTo(3)->DebugString();
    l.ReadOutEdges(4, 2400, 1);
    EXPECT_EQ(l.cache().hits(), 1u + (ActiveMutant() != nullptr ? 1 : 0));
    return l.ReplyTo(2)->read().ranges(0).entries_size() == 0 &&
           l.ReplyTo(4)->read().ranges(0).entries_size() == 1;
  };
  EXPECT_TRUE(HoldsAndIsGuarded("storage.stale-adjacency", rule));
}

TEST(ShardLeaderTest, T2ReaderPassesATransactionThatStartedLater) {
  Leader l;
  l.Prepare(1, 2000, 1);
  l.Read(2, 1500, 1);
  l.AnswerRound();
  EXPECT_NE(l.ReplyTo(2), nullptr);
}

TEST(ShardLeaderTest, T3CommitAtOrBelowTheFloorTakesAnotherTimestamp) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.above-floor", [] {
    Leader l;
    const size_t before = l.Proposals();
    l.Commit(1, 900, 1);
    l.AnswerOracle(950);
    if (l.Proposals() != before) return false;
    l.AnswerOracle(1001);
    return l.Proposals() == before + 1 && l.LastCommand().commit().commit_ts() == 1001;
  }));
}

TEST(ShardLeaderTest, T3CommitsGoOnWhereReadsBringTimestampsFaster) {
  Leader l;
  l.Commit(1, 1100, 1);
  uint64_t now = 1200;
  for (uint64_t i = 0; i < 100 && l.ReplyTo(1) == nullptr; ++i) {
    const uint64_t on_its_way = ++now;
    l.Read(100 + i, ++now, 2);
    l.AnswerOracle(on_its_way);
    l.ApplyAll();
  }
  ASSERT_NE(l.ReplyTo(1), nullptr);
  EXPECT_EQ(l.ReplyTo(1)->verdict().verdict(), v1::VERDICT_DONE) << l.ReplyTo(1)->DebugString();
}

TEST(ShardLeaderTest, AFullQueueTakesWhatItsReadersWaitFor) {
  ShardLeaderOptions options = Leader::Options();
  options.queue_max = 3;
  Leader l(options);
  l.Prepare(1, 2000, 1);
  for (uint64_t id = 2; id < 5; ++id) l.Read(id, 2500, 1);
  for (uint64_t id = 2; id < 5; ++id) l.AnswerRound();
  l.Read(5, 2500, 1);
  ASSERT_NE(l.ReplyTo(5), nullptr);
  EXPECT_EQ(l.ReplyTo(5)->status(), v1::SHARD_BUSY);
  l.Resolve(6, 2000, 2400);
  l.ApplyAll();
  for (uint64_t id = 2; id < 5; ++id) EXPECT_NE(l.ReplyTo(id), nullptr) << id;
}

TEST(ShardLeaderTest, AReadDoesNotWaitForASilentHomeForEver) {
  ShardLeaderOptions options = Leader::Options();
  options.queue_max = 1;
  Leader l(options);
  l.Prepare(1, 2000, 1);
  l.Read(2, 2500, 1);
  l.AnswerRound();
  EXPECT_EQ(l.ReplyTo(2), nullptr);
  for (int period = 0; period < 3; ++period) l.FireTimers();
  ASSERT_NE(l.ReplyTo(2), nullptr);
  EXPECT_EQ(l.ReplyTo(2)->status(), v1::SHARD_BUSY);
  l.Read(3, 2500, 1);
  EXPECT_EQ(l.ReplyTo(3), nullptr) << "there is room again";
  l.Resolve(4, 2000, 2400);
  l.ApplyAll();
  ASSERT_NE(l.ReplyTo(3), nullptr);
  EXPECT_EQ(l.ReplyTo(3)->read().found_size(), 1);
}

TEST(ShardLeaderTest, T3ReadRaisesTheFloorFirst) {
  for (const char* mutant : {"rule-T3.floor-first", "rule-T3.floor-read"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      Leader l;
      l.Commit(1, 1100, 1);
      l.Read(2, 2000, 1);
      const size_t before = l.Proposals();
      l.AnswerOracle(1900);  // issued before the read's timestamp
      return l.Proposals() == before;
    })) << mutant;
  }
}

TEST(ShardLeaderTest, T3ReadWaitsForTheCommitsInThePipeline) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.pipeline", [] {
    Leader l;
    l.Commit(1, 1100, 1);
    l.AnswerOracle(1200);  // proposed, not applied
    l.Read(2, 1300, 1);
    l.AnswerRound();  // its index does not cover the proposal
    if (l.ReplyTo(2) != nullptr) return false;
    l.ApplyAll();
    return l.ReplyTo(2) != nullptr && l.ReplyTo(2)->read().found_size() == 1;
  }));
}

TEST(ShardLeaderTest, T3OneRoundCoversTheReadsAtOrBelowItsTimestamp) {
  const auto holds = [] {
    Leader l;
    l.Read(1, 2000, 1);
    EXPECT_EQ(l.ReplyTo(1), nullptr);
    l.AnswerRound();
    l.Read(2, 2000, 2);
    l.Read(3, 1500, 1);
    EXPECT_NE(l.ReplyTo(2), nullptr);
    EXPECT_NE(l.ReplyTo(3), nullptr);
    l.Read(4, 2001, 1);  // another leader may have committed below it since
    return l.ReplyTo(4) == nullptr;
  };
  EXPECT_TRUE(holds());
  PlantMutant("rule-T3.covered");
  EXPECT_DEATH(holds(), "another leader may have committed below it");
  PlantMutant("");
}

TEST(ShardLeaderTest, T3ACommitBringsSparesThatServeOnlyAboveTheFloor) {
  Leader l;
  const auto commit = [&l](uint64_t start) {
    v1::ShardRequest request = Leader::Writing(start, start % 2 + 1, false);
    request.set_spare_timestamps(15);
    l.Request(start, std::move(request));
  };
  commit(1100);
  EXPECT_EQ(l.Asks(), 0u);
  EXPECT_EQ(l.LastCommand().commit().commit_ts(), 1101u);
  l.Read(1, 1300, 1);
  commit(1201);
  EXPECT_EQ(l.Asks(), 1u);
}

void SwitchTo(uint32_t version, Leader* l) {
  for (uint32_t i = 0; i < version; ++i) {
    l->Step(shard_event::ClusterVersion{version});
    l->ApplyAll();
  }
}

TEST(ShardLeaderTest, T3AnElectionMarkSparesTheRoundUntilItPassesWhatIsCovered) {
  for (const uint32_t version : {6u, 7u}) {
    Leader l;
    SwitchTo(version, &l);
    const auto answered_at_once = [&l](uint64_t read_ts, uint64_t mark) {
      v1::ShardRequest request;
      request.mutable_read()->set_read_ts(read_ts);
      request.mutable_read()->set_election_mark(mark);
      request.mutable_read()->add_keys(Key(1));
      l.Request(read_ts, std::move(request));
      const bool answered = l.ReplyTo(read_ts) != nullptr;
      if (!answered) l.AnswerRound();
      return answered;
    };
    EXPECT_FALSE(answered_at_once(2000, 1000));
    EXPECT_EQ(answered_at_once(2100, 1000), version == 7);
    EXPECT_FALSE(answered_at_once(2200, 2101));
    EXPECT_EQ(answered_at_once(2300, 2101), version == 7);
    EXPECT_FALSE(answered_at_once(2400, 0));
  }
}

TEST(ShardLeaderTest, T3ANewLeaderPreparesNothingBeforeItHasItsFloor) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.prepares-after-floor", [] {
    Leader l;
    SwitchTo(7, &l);
    l.Lead(0);
    l.Prepare(1, 2000, 1);
    l.AnswerOracle(3000);
    l.Prepare(2, 2000, 1);
    return l.ReplyTo(1)->status() == v1::SHARD_BUSY &&
           l.ReplyTo(2)->verdict().verdict() == v1::VERDICT_DONE;
  }));
}

TEST(ShardLeaderTest, T3ANewTermCoversNothing) {
  Leader l;
  l.Read(1, 2000, 1);
  l.AnswerRound();
  l.Lead(3000);
  l.Read(2, 2000, 1);
  EXPECT_EQ(l.ReplyTo(2), nullptr);
}

TEST(ShardLeaderTest, T3ACoveredReadWaitsForThePipelineToo) {
  Leader l;
  l.Commit(1, 1100, 1);
  l.AnswerOracle(1200);  // proposed, not applied
  l.Read(2, 1300, 2);
  l.AnswerRound();
  l.Read(3, 1250, 1);
  EXPECT_EQ(l.ReplyTo(3), nullptr);
  l.ApplyAll();
  ASSERT_NE(l.ReplyTo(3), nullptr);
  EXPECT_EQ(l.ReplyTo(3)->read().found_size(), 1);
}

TEST(ShardLeaderTest, T3ResolvedTransactionsRaiseTheFloor) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.floor-resolved", [] {
    Leader l;
    l.Prepare(1, 2000, 1);
    l.Resolve(2, 2000, 3000);
    return l.floor() >= Timestamp(3000);
  }));
}

TEST(ShardLeaderTest, T3AfterAnElectionTheFloorComesFromTheOracle) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.floor-after-election", [] {
    Leader l;
    l.Step(shard_event::LostLeadership{});
    l.Lead(0);
    l.Commit(1, 1100, 1);
    if (l.Asks() != 1) return false;  // for the floor, nothing else
    l.AnswerOracle(5000);
    return l.floor() == Timestamp(5000) && l.Asks() == 1;
  }));
}

TEST(ShardLeaderTest, T3FloorNeverGoesBeyondWhatTheOracleIssued) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T3.floor-never-beyond", [] {
    Leader l;
    l.Read(1, uint64_t{1} << 60, 1);
    if (l.floor() != Timestamp(1000)) return false;
    l.AnswerOracle(1001);
    return l.ReplyTo(1) != nullptr && l.ReplyTo(1)->status() == v1::SHARD_INVALID &&
           l.floor() == Timestamp(1000);
  }));
}

TEST(ShardLeaderTest, L5VersionsThatAreHiddenGoAndAnIdleShardProposesNothing) {
  Leader l(Leader::CollectsSoon());
  for (uint64_t i = 0; i < 10; ++i) {
    l.Commit(i + 1, 1100 + 10 * i, 1);
    l.AnswerOracle(1105 + 10 * i);
    l.ApplyAll();
  }
  EXPECT_EQ(l.Versions(1), 10u);
  l.LetTimePass();
  EXPECT_EQ(l.Versions(1), 1u);
  const size_t before = l.Proposals();
  l.Step(shard_event::LostLeadership{});
  l.Lead(1300);
  l.LetTimePass();
  EXPECT_EQ(l.Proposals(), before + 1) << "the floors alone: " << l.LastCommand().DebugString();
}

TEST(ShardLeaderTest, T7WhatIsTooMuchForOneEntryIsDroppedByMore) {
  Leader l(Leader::CollectsSoon(), shard::ShardPages{.records_dropped = 2});
  for (uint64_t i = 0; i < 10; ++i) {
    l.Commit(i + 1, 1100 + 10 * i, i + 1);
    l.AnswerOracle(1105 + 10 * i);
    l.ApplyAll();
  }
  EXPECT_EQ(l.Entries(shard::DedupeAgeRange(kShard)), 10u);
  l.Read(11, 1300, 1);  // the floors follow what the leader has seen
  l.LetTimePass();
  EXPECT_EQ(l.Entries(shard::DedupeAgeRange(kShard)), 0u);
  EXPECT_EQ(l.FloorsRaised(), 1u);
}

// As in a minority: else each period would add an entry.
TEST(ShardLeaderTest, FloorsThatWaitForTheirCommitAreProposedOnce) {
  Leader l(Leader::CollectsSoon());
  l.Commit(1, 1100, 1);
  l.AnswerOracle(1105);
  l.ApplyAll();
  l.Read(2, 1300, 1);
  for (int period = 0; period < 40; ++period) l.FireTimers();
  EXPECT_EQ(l.FloorsRaised(), 1u);
}

TEST(ShardLeaderTest, L5AReadBelowTheReadFloorIsRefused) {
  const auto holds = [] {
    Leader l(Leader::CollectsSoon());
    l.Commit(1, 1100, 1);
    l.AnswerOracle(1110);
    l.ApplyAll();
    l.Read(2, 1150, 1);  // waits for its round
    l.Commit(3, 1200, 1);
    l.AnswerOracle(1210);
    l.ApplyAll();
    l.LetTimePass();
    l.AnswerRound();
    l.Read(4, 1150, 1);
    return l.ReplyTo(2)->status() == v1::SHARD_TOO_OLD && l.ReplyTo(4) != nullptr &&
           l.ReplyTo(4)->status() == v1::SHARD_TOO_OLD;
  };
  EXPECT_TRUE(holds());
  PlantMutant("rule-L5.too-old");
  EXPECT_DEATH(holds(), "may have been collected");
  PlantMutant("");
}

TEST(ShardLeaderTest, T4DecidedIntentsAreClearedBeforeTheProposal) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T4.clears-decided", [] {
    Leader l;
    l.Prepare(1, 2000, 1);
    l.Commit(2, 3000, 1);
    if (l.sent().empty()) return false;
    l.AnswerHome(v1::TXN_COMMITTED, 2500);
    l.AnswerOracle(3100);
    l.ApplyAll();
    return l.ReplyTo(2) != nullptr && l.ReplyTo(2)->verdict().verdict() == v1::VERDICT_DONE;
  }));
}

TEST(ShardLeaderTest, T6TimerOnlyProposesAbort) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T6.timer-proposes", [] {
    Leader l;
    l.Prepare(1, 2000, 1);
    l.Read(2, 2500, 1);
    l.AnswerRound();
    const size_t before = l.Proposals();
    uint64_t reader = 2;
    for (int i = 0; i < 30; ++i) {
      l.Read(++reader, 2500, 1);  // who is sent away asks again
      l.FireTimers();
      // The home stays silent: nothing may be concluded here.
      if (l.Proposals() != before) return false;
      if (l.sent().empty()) continue;
      shard_event::PeerReply silence;
      silence.id = l.sent().back().id;
      l.Step(silence);
    }
    return l.sent().back().request.question().mode() == v1::ABORT && l.ReplyTo(reader) == nullptr;
  }));
}

// A record that goes before its last participant has heard of it turns a commit
// into half a commit.
TEST(ShardLeaderTest, T6HomeFinishesOnlyWhenEveryParticipantHasResolved) {
  Leader l;
  v1::ShardRequest prepare = Leader::Writing(2000, 1, true);
  prepare.mutable_prepare()->mutable_txn()->set_home_slot(7);
  prepare.mutable_prepare()->set_home(true);
  for (const uint32_t slot : {7u, 15500u, uint32_t{kElsewhere.value()}}) {
    prepare.mutable_prepare()->add_participant_slots(slot);
  }
  v1::ShardRequest decide;
  *decide.mutable_decide()->mutable_txn() = prepare.prepare().txn();
  decide.mutable_decide()->set_commit_ts(2500);
  l.Request(1, prepare);
  l.ApplyAll();
  l.Request(2, std::move(decide));
  l.ApplyAll();
  ASSERT_EQ(l.ReplyTo(2)->state().state(), v1::TXN_COMMITTED);

  const size_t before = l.Proposals();
  const auto drive = [&l](bool first_answers) {
    const size_t sent = l.sent().size();
    for (int i = 0; i < 30 && l.sent().size() == sent; ++i) l.FireTimers();
    ASSERT_EQ(l.sent().size(), sent + 2);
    for (size_t i : {0, 1}) {
      EXPECT_EQ(l.sent()[sent + i].request.resolve().commit_ts(), 2500u);
      shard_event::PeerReply reply;
      reply.id = l.sent()[sent + i].id;
      reply.ok = i == 0 ? first_answers : true;
      l.Step(reply);
    }
  };
  drive(/*first_answers=*/false);
  EXPECT_EQ(l.Proposals(), before);
  drive(/*first_answers=*/true);
  EXPECT_TRUE(l.LastCommand().has_finish());
}

TEST(ShardLeaderTest, LostLeadershipAnswersEverybody) {
  Leader l;
  l.Commit(1, 1100, 1);
  l.Read(2, 1200, 1);
  l.AnswerOracle(1300);
  l.Commit(3, 1110, 2);
  l.Step(shard_event::LostLeadership{});
  for (const uint64_t id : {1, 2, 3}) {
    ASSERT_NE(l.ReplyTo(id), nullptr) << id;
    EXPECT_EQ(l.ReplyTo(id)->status(), v1::SHARD_NOT_LEADER);
  }
}

TEST(ShardLeaderTest, MalformedRequestsAreRefusedWithoutEffect) {
  Leader l;
  const size_t before = l.Proposals();
  v1::ShardRequest request;
  l.Request(1, request);
  request.mutable_read()->set_read_ts(5);
  request.mutable_read()->add_keys("no key");
  l.Request(2, request);
  request = Leader::Writing(1100, 1, false);
  request.mutable_commit()->mutable_txn()->set_session(0);
  l.Request(3, request);
  request = Leader::Writing(1100, 1, false);
  *request.mutable_commit()->mutable_part()->add_writes() = request.commit().part().writes(0);
  l.Request(4, request);
  for (const uint64_t id : {1, 2, 3, 4}) {
    ASSERT_NE(l.ReplyTo(id), nullptr) << id;
    EXPECT_EQ(l.ReplyTo(id)->status(), v1::SHARD_INVALID) << id;
  }
  EXPECT_EQ(l.Proposals(), before);
}

}  // namespace
}  // namespace graphdb::txn
