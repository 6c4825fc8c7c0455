#include "sim/oracles/collect_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/shard/records.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {
namespace {

const std::string kKey = storage::NodeKey(ElementId(1));

class CollectWatchTest : public testing::Test {
 protected:
  void SetUp() override {
    env::KvBatch batch;
    storage::PutVersion(&batch, kKey, Timestamp(10), "a");
    storage::PutVersion(&batch, kKey, Timestamp(20), "b");
    storage::PutTombstone(&batch, kKey, Timestamp(30));
    storage::PutVersion(&batch, kKey, Timestamp(40), "c");
    ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
  }
  std::string Wrong(uint64_t floor, std::initializer_list<uint64_t> taken) {
    v1::ShardStateRecord state;
    state.set_read_floor(floor);
    env::KvBatch before;
    before.Put(shard::StateKey(ShardId(0)), shard::EncodeRecord(state));
    EXPECT_TRUE(kv_.Write(ShardId(0), LogIndex(2), std::move(before)).ok());
    env::KvBatch batch;
    for (const uint64_t ts : taken) batch.Delete(storage::VersionedKey(kKey, Timestamp(ts)));
    CollectWatch watch;
    watch.OnWrite(NodeId(0), ShardId(0), kv_, batch);
    EXPECT_EQ(watch.versions().size(), taken.size());
    return watch.violation() ? watch.violation()->message : "";
  }

  storage::MemoryKv kv_;
};

TEST_F(CollectWatchTest, WhatIsHiddenAtTheFloorMayGo) {
  EXPECT_EQ(Wrong(25, {10}), "");
  EXPECT_EQ(Wrong(30, {10, 20, 30}), "");
  EXPECT_EQ(Wrong(40, {10, 20, 30}), "");
  EXPECT_EQ(Wrong(40, {20}), "");
  EXPECT_EQ(CountVersions(kv_), 4u);
}

TEST_F(CollectWatchTest, WhatAReaderSeesMayNot) {
  EXPECT_THAT(Wrong(25, {20}), testing::HasSubstr("a read at the floor needs that version"));
  EXPECT_THAT(Wrong(25, {40}), testing::HasSubstr("the version is newer than the floor"));
  EXPECT_THAT(Wrong(40, {40}), testing::HasSubstr("a read at the floor needs that version"));
  EXPECT_THAT(Wrong(30, {10, 30}),
              testing::HasSubstr("that uncovers an older version of a deleted element"));
}

TEST_F(CollectWatchTest, AnAbortMayRemoveOnlyWhatItsImportHides) {
  v1::ShardStateRecord state;
  state.mutable_import()->set_copying(true);
  state.mutable_import()->set_visible_through(20);
  env::KvBatch before;
  before.Put(shard::StateKey(ShardId(0)), shard::EncodeRecord(state));
  ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(2), std::move(before)).ok());
  for (const uint64_t ts : {20, 30, 40}) {
    env::KvBatch batch;
    batch.Delete(storage::VersionedKey(kKey, Timestamp(ts)));
    CollectWatch watch;
    watch.OnWrite(NodeId(0), ShardId(0), kv_, batch);
    EXPECT_EQ(watch.violation().has_value(), ts == 20) << ts;
  }
}

TEST_F(CollectWatchTest, AShardKnowsWhenItsNextVersionGoes) {
  const auto wrong = [this](uint64_t due, absl::string_view after = "") {
    v1::ShardStateRecord state;
    state.set_collect_due(due);
    state.set_collect_after(std::string(after));
    state.add_slots()->set_last(kSlotCount - 1);
    env::KvBatch batch;
    batch.Put(shard::StateKey(ShardId(0)), shard::EncodeRecord(state));
    EXPECT_TRUE(kv_.Write(ShardId(0), LogIndex(2), std::move(batch)).ok());
    const MaybeViolation violation = CheckCollectDue(kv_, 1);
    return violation ? violation->message : "";
  };
  EXPECT_EQ(wrong(20), "");
  EXPECT_EQ(wrong(5), "");
  EXPECT_THAT(wrong(21), testing::HasSubstr("never collects"));
  EXPECT_THAT(wrong(0), testing::HasSubstr("no collection is scheduled"));
  EXPECT_EQ(wrong(0, "k"), "") << "a pass is under way";
}

}  // namespace
}  // namespace graphdb::sim
