#include "core/cluster/replica/record_cache.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/env/random.h"
#include "core/shard/records.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "core/storage/slots.h"

namespace graphdb::cluster {
namespace {

TEST(RecordCacheTest, ReadsEqualThoseOfTheEngine) {
  const std::vector<std::string> keys = {
      shard::StateKey(ShardId(1)), storage::ShardKey(storage::Tag::kCount, ShardId(1), "n"),
      storage::ShardKey(storage::Tag::kFilterIntent, ShardId(1), ""), "k"};
  storage::MemoryKv engine;
  RecordCache cache(engine);
  Random random(1);
  for (uint64_t step = 1; step <= 1000; ++step) {
    env::KvBatch batch;
    for (int op = 0; op < 2; ++op) {
      const std::string& key = keys[random.Below(keys.size())];
      const uint64_t kind = random.Below(8);
      if (kind < 5) batch.Put(key, std::to_string(random.Next()));
      if (kind == 5) batch.Delete(key);
      if (kind == 6) batch.DeleteRange(key, key + "z");
    }
    ASSERT_TRUE(cache.Write(ShardId(1), LogIndex(step), std::move(batch)).ok());
    for (const std::string& key : keys) ASSERT_EQ(*cache.Get(key), *engine.Get(key)) << step;
  }
}

TEST(RecordCacheTest, RecordsOfASeriesEqualThoseOfTheEngineInAnyOrder) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    storage::MemoryKv engine;
    RecordCache cache(engine);
    Random random(seed);
    const auto any_key = [&] {
      if (random.Below(3) == 0) return shard::TxnRecordKey(Slot(1), Timestamp(random.Below(12)));
      const auto key_of = random.Below(2) == 0 ? shard::DedupeKey : shard::FenceKey;
      const uint64_t session = random.Below(2);
      return key_of(ShardId(1), session, random.Below(12) - 2);  // includes the two largest
    };
    for (uint64_t step = 1; step <= 100; ++step) {
      const std::string read = any_key();
      ASSERT_EQ(*cache.Get(read), *engine.Get(read)) << seed << " " << step;
      env::KvBatch batch;
      const uint64_t kind = random.Below(6);
      if (kind == 0) batch.Put(any_key(), "x");
      if (kind == 1) batch.Delete(any_key());
      ASSERT_TRUE(cache.Write(ShardId(1), LogIndex(step), std::move(batch)).ok());
    }
  }
}

std::string RelationshipAt(uint16_t slot, uint64_t counter) {
  return storage::RelationshipKey(RelationshipId(storage::UnmixToId(Slot(slot), counter)));
}

void PutRelationship(const std::string& key, uint64_t step, env::KvEngine* engine) {
  env::KvBatch batch;
  storage::PutVersion(&batch, key, Timestamp(step), "x");
  ASSERT_TRUE(engine->Write(ShardId(1), LogIndex(step), std::move(batch)).ok());
}

bool Exists(const env::KvReader& reader, const std::string& key) {
  return storage::NewestVersion(reader, key)->has_value();
}

TEST(RecordCacheTest, RelationshipsEqualThoseOfTheEngineHoweverManyItBeganWith) {
  for (const uint64_t before : {0u, 5u, 1000u}) {
    storage::MemoryKv engine;
    RecordCache cache(engine);
    Random random(before);
    for (uint64_t step = 1; step <= before + 500; ++step) {
      const auto any_key = [&] {
        const auto slot = static_cast<uint16_t>(random.Below(2));
        return RelationshipAt(slot, step + random.Below(6));
      };
      if (step <= before) {
        PutRelationship(any_key(), step, &engine);
        continue;
      }
      const std::string read = any_key();
      ASSERT_EQ(Exists(cache, read), Exists(engine, read)) << before << " " << step;
      PutRelationship(any_key(), step, &cache);
    }
  }
}

TEST(RecordCacheTest, NewRelationshipsAreNotLookedUp) {
  storage::MemoryKv engine;
  RecordCache cache(engine);
  EXPECT_FALSE(Exists(cache, RelationshipAt(1, 7)));
  PutRelationship(RelationshipAt(1, 8), 1, &engine);
  EXPECT_FALSE(Exists(cache, RelationshipAt(1, 8)));
}

TEST(RecordCacheTest, NewRequestsOfAKnownSessionAreNotLookedUp) {
  storage::MemoryKv engine;
  RecordCache cache(engine);
  const auto key = [](uint64_t sequence) { return shard::DedupeKey(ShardId(1), 7, sequence); };
  EXPECT_EQ(*cache.Get(key(1)), std::nullopt);
  EXPECT_EQ(*cache.Get(key(2)), std::nullopt);
  env::KvBatch unseen;
  unseen.Put(key(3), "x");
  ASSERT_TRUE(engine.Write(ShardId(1), LogIndex(1), std::move(unseen)).ok());
  EXPECT_EQ(*cache.Get(key(3)), std::nullopt);
}

TEST(RecordCacheTest, TheStateOfAShardIsReadOnce) {
  storage::MemoryKv engine;
  RecordCache cache(engine);
  const std::string key = shard::StateKey(ShardId(1));
  EXPECT_EQ(*cache.Get(key), std::nullopt);
  env::KvBatch unseen;
  unseen.Put(key, "x");
  ASSERT_TRUE(engine.Write(ShardId(1), LogIndex(1), std::move(unseen)).ok());
  EXPECT_EQ(*cache.Get(key), std::nullopt);
}

}  // namespace
}  // namespace graphdb::cluster
