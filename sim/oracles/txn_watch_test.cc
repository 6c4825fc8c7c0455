#include "sim/oracles/txn_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/key_load.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {
namespace {

std::string Key(uint64_t node) { return storage::NodeKey(ElementId(node)); }

NodeKnobs Limits() {
  NodeKnobs knobs;
  knobs.write_keys_max = 3;
  knobs.write_bytes_max = 100;
  knobs.read_keys_max = 2;
  knobs.read_ranges_max = 2;
  knobs.commit_bytes_max = 400;
  knobs.piece_keys = 1;
  return knobs;
}

class TxnWatchTest : public testing::Test {
 protected:
  void Version(uint64_t node, uint64_t ts, absl::string_view value = "v") {
    env::KvBatch batch;
    storage::PutVersion(&batch, Key(node), Timestamp(ts), value);
    ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
  }
  static v1::TxnPart Writes(std::initializer_list<uint64_t> nodes) {
    v1::TxnPart part;
    for (const uint64_t node : nodes) {
      part.add_writes()->set_key(Key(node));
      part.mutable_writes(part.writes_size() - 1)->set_value("v");
    }
    return part;
  }
  // As one shard's own, or without `commit` as a prepare.
  void Begins(uint16_t shard, uint64_t start, v1::TxnPart part, uint64_t commit = 0) {
    DecisionView decision;
    decision.one_shard = commit != 0;
    decision.commit_ts = Timestamp(commit);
    decision.txn = Timestamp(start);
    decision.session = 7;
    decision.sequence = request_ == 0 ? start : request_;
    decision.part = std::make_shared<v1::TxnPart>(std::move(part));
    decision.piece = piece_;
    decision.pieces = pieces_;
    watch_.OnCommitted(ShardId(shard), index_, decision);
  }
  void Decided(uint64_t start, uint64_t commit) {
    DecisionView decision;
    decision.txn = Timestamp(start);
    decision.session = 7;
    decision.sequence = start;
    decision.commit_ts = Timestamp(commit);
    watch_.OnCommitted(ShardId(0), LogIndex(1), decision);
  }
  void Resolved(uint16_t shard, uint64_t start, uint64_t commit) {
    DecisionView decision;
    decision.resolves = Timestamp(start);
    decision.commit_ts = Timestamp(commit);
    watch_.OnCommitted(ShardId(shard), LogIndex(1), decision);
  }
  std::string Wrong() const {
    const MaybeViolation violation = watch_.Check(kv_, collected_, writes_, counts_);
    return violation ? violation->message : "";
  }

  storage::MemoryKv kv_;
  CollectWatch::Versions collected_;
  TxnWatch watch_{Limits()};
  std::vector<WriteOutcome> writes_;
  std::vector<GraphCount> counts_;
  uint64_t request_ = 0;  // of what begins now; 0: each is one of its own
  LogIndex index_{1};
  uint32_t piece_ = 0;
  uint32_t pieces_ = 0;
};

TEST_F(TxnWatchTest, ABuildExplainsOnlyTheKeysThatItHasSent) {
  v1::ShardCommand command;
  v1::AddKeys* const add = command.mutable_control()->mutable_add_keys();
  add->set_generation(256);
  add->set_timestamp(20);
  shard::AppendPackedKey(Hash128(), ElementId(1), add->mutable_keys());
  const std::string entry = command.SerializeAsString();
  DecisionView decision;
  decision.command = entry;
  watch_.OnCommitted(ShardId(0), LogIndex(1), decision);
  const auto store = [this](uint64_t holder) {
    env::KvBatch batch;
    storage::PutVersion(&batch, storage::UniqueKey(Hash128(), 256), Timestamp(20),
                        shard::EncodeHolder(ElementId(holder)));
    ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
  };
  store(1);
  EXPECT_EQ(Wrong(), "");
  store(2);
  EXPECT_THAT(Wrong(), testing::HasSubstr("that no transaction wrote"));
}

TEST_F(TxnWatchTest, ACopiedVersionIsNotTheEffectOfARefusedWrite) {
  Begins(0, 10, Writes({1}), 20);
  Version(1, 20, "copied");
  env::KvBatch batch;
  watch_.OnApplied(ShardId(0), LogIndex(1), batch);
  EXPECT_FALSE(watch_.Check(kv_, {}, {}, {}, /*holds_copies=*/true).has_value());
  EXPECT_THAT(Wrong(), testing::HasSubstr("that no transaction wrote"));
  storage::PutVersion(&batch, Key(1), Timestamp(20), "copied");
  watch_.OnApplied(ShardId(0), LogIndex(1), batch);
  EXPECT_TRUE(watch_.Check(kv_, {}, {}, {}, /*holds_copies=*/true).has_value());
}

TEST_F(TxnWatchTest, ACopiedVersionIsNotTheEffectOfARepeatedCommit) {
  Begins(0, 10, Writes({1}), 20);
  Version(1, 20);
  index_ = LogIndex(2);
  Begins(0, 10, Writes({1}), 30);
  Version(1, 30);
  env::KvBatch batch;
  watch_.OnApplied(ShardId(0), index_, batch);
  EXPECT_FALSE(watch_.Check(kv_, {}, {}, {}, /*holds_copies=*/true).has_value());
  storage::PutVersion(&batch, Key(1), Timestamp(30), "v");
  watch_.OnApplied(ShardId(0), index_, batch);
  EXPECT_THAT(Wrong(), testing::HasSubstr("took effect twice"));
}

TEST_F(TxnWatchTest, TakesEffectWholeOrNotAtAll) {
  Begins(0, 10, Writes({1}));
  Begins(1, 10, Writes({2}));
  EXPECT_EQ(Wrong(), "");
  Decided(10, 20);
  EXPECT_EQ(Wrong(), "") << "the decision may have been refused";
  Version(1, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("is missing or altered"));
  Version(2, 20, "other");
  EXPECT_THAT(Wrong(), testing::HasSubstr("is missing or altered"));
  Version(2, 20);
  EXPECT_EQ(Wrong(), "");
}

TEST_F(TxnWatchTest, WhatWasResolvedAsCommittedIsThere) {
  Begins(0, 10, Writes({1}));
  Resolved(1, 10, 0);
  EXPECT_EQ(Wrong(), "");
  Resolved(1, 10, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("none of its writes is stored"));
}

TEST_F(TxnWatchTest, CountsAreOfWhatWasThere) {
  Begins(0, 10, Writes({1, 2}), 20);
  Version(1, 20);
  Version(2, 20);
  counts_ = {{Timestamp(19), 0, 0}, {Timestamp(20), 2, 0}};
  EXPECT_EQ(Wrong(), "");
  counts_.push_back({Timestamp(25), 1, 0});
  EXPECT_THAT(Wrong(), testing::HasSubstr("at timestamp 25 the graph has 1 nodes"));
}

TEST_F(TxnWatchTest, TakesEffectOnce) {
  Begins(0, 10, Writes({1}), 20);
  Begins(0, 10, Writes({1}), 30);  // proposed again
  Version(1, 20);
  EXPECT_EQ(Wrong(), "");
  Version(1, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("took effect twice, at 20 and at 30"));
}

TEST_F(TxnWatchTest, WhatOneShardRefusedStaysRefused) {
  Begins(0, 10, Writes({1}), 20);
  EXPECT_EQ(Wrong(), "");
  Begins(0, 10, Writes({1}), 30);  // a copy that came late
  EXPECT_EQ(Wrong(), "");
  Version(1, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("took effect at 30, but had been refused at 20"));
}

TEST_F(TxnWatchTest, ARequestIsCarriedOutOnce) {
  request_ = 3;
  Begins(0, 10, Writes({1}), 20);
  Version(1, 20);
  Begins(1, 30, Writes({2}), 40);
  EXPECT_EQ(Wrong(), "");
  Version(2, 40);
  EXPECT_THAT(Wrong(), testing::HasSubstr("both belong to request 3 of session 7"));
}

TEST_F(TxnWatchTest, TakesEffectOnlyWithAllOfItsPiecesAndNoneIsTooLarge) {
  pieces_ = 2;
  Begins(0, 10, Writes({1}));
  Decided(10, 20);
  Version(1, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("without its piece 1 on shard 0"));
  piece_ = 1;
  Begins(0, 10, Writes({2, 3}));
  EXPECT_THAT(Wrong(), testing::HasSubstr("is missing or altered"));
  for (const uint64_t node : {2, 3}) Version(node, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("2 keys and ranges in its piece 1"));
}

TEST_F(TxnWatchTest, WritesNoMoreKeysThanTheLimit) {
  Begins(0, 10, Writes({1, 2}));
  Begins(1, 10, Writes({3}));
  Decided(10, 20);
  for (const uint64_t node : {1, 2, 3}) Version(node, 20);
  EXPECT_EQ(Wrong(), "");
  Begins(2, 10, Writes({4}));
  Version(4, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("with 4 keys written; txn.write_keys_max is 3"));
}

TEST_F(TxnWatchTest, WritesAndReadsNoMoreThanTheLimits) {
  v1::TxnPart part = Writes({1});
  const std::string text(100, 'x');
  part.mutable_writes(0)->set_value(text);
  Begins(0, 10, part, 20);
  Version(1, 20, text);
  EXPECT_THAT(Wrong(), testing::HasSubstr("txn.write_bytes_max is 100"));
  watch_ = TxnWatch(Limits());
  part.mutable_writes(0)->set_value("v");
  for (const uint64_t node : {5, 6, 7}) {
    part.add_read_ranges()->set_begin(Key(node));
    part.mutable_read_ranges(part.read_ranges_size() - 1)->set_end(Key(node) + "\xff");
  }
  Begins(0, 10, part, 30);
  Version(1, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("txn.read_ranges_max is 2"));
  watch_ = TxnWatch(Limits());
  part = Writes({1});
  for (const uint64_t node : {5, 6, 7}) part.add_read_keys(Key(node));
  Begins(0, 10, part, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("txn.read_keys_max is 2"));
  watch_ = TxnWatch(Limits());
  part = Writes({1});
  part.add_read_ranges()->set_begin(Key(5));
  part.mutable_read_ranges(0)->set_end(Key(5) + std::string(400, '\xff'));
  Begins(0, 10, part, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("txn.commit_bytes_max is 400"));
}

TEST_F(TxnWatchTest, EveryVersionHasItsTransaction) {
  Version(1, 20);
  EXPECT_THAT(Wrong(), testing::HasSubstr("that no transaction wrote"));
  Begins(0, 10, Writes({1}), 20);
  EXPECT_EQ(Wrong(), "");
}

TEST_F(TxnWatchTest, CollectedVersionsCountAsIfTheyWereThere) {
  Begins(0, 10, Writes({1}), 20);
  Begins(0, 12, Writes({1}), 30);
  env::KvBatch batch;
  storage::PutVersion(&batch, Key(1), Timestamp(20), "v");
  collected_[batch.ops().front().key] = batch.ops().front().value;
  Version(1, 30);
  EXPECT_THAT(Wrong(), testing::HasSubstr("data that it read or wrote changed after it started"));
}

TEST_F(TxnWatchTest, WhatItTouchedStaysAsItWasUntilItsCommit) {
  Begins(0, 15, Writes({7}), 20);
  Version(7, 20);
  const auto with = [this](v1::TxnPart part) {
    Begins(0, 10, std::move(part), 30);
    Version(1, 30);
    return Wrong();
  };
  v1::TxnPart reads = Writes({1});
  reads.add_read_keys(Key(6));
  EXPECT_EQ(with(reads), "");
  reads.add_read_keys(Key(7));
  watch_ = TxnWatch(Limits());
  Begins(0, 15, Writes({7}), 20);
  EXPECT_THAT(with(reads),
              testing::HasSubstr("data that it read or wrote changed after it started"));

  v1::TxnPart scans = Writes({1});
  scans.add_read_ranges()->set_begin(Key(7));
  scans.mutable_read_ranges(0)->set_end(Key(7) + "\xff");
  watch_ = TxnWatch(Limits());
  Begins(0, 15, Writes({7}), 20);
  EXPECT_THAT(with(scans),
              testing::HasSubstr("data that it read or wrote changed after it started"));
}

TEST_F(TxnWatchTest, NamesTheOperationsOfBothTransactions) {
  Begins(0, 15, Writes({7}), 20);
  Version(7, 20);
  Begins(0, 10, Writes({7}), 30);
  Version(7, 30);
  writes_.push_back({3, Duration::Microseconds(1'200'000), 7, 10, Outcome::kOk, Timestamp(30)});
  writes_.push_back({4, Duration::Microseconds(1'500'000), 7, 15, Outcome::kOk, Timestamp(20)});
  EXPECT_THAT(Wrong(), testing::AllOf(testing::HasSubstr("started at 10 for client3@1.200000s "),
                                      testing::HasSubstr("started at 15 for client4@1.500000s")));
}

}  // namespace
}  // namespace graphdb::sim
