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

// The ids of slot 0 from `first` on.
std::vector<uint64_t> IdsOfOneSlot(uint64_t first, size_t count) {
  std::vector<uint64_t> ids;
  for (uint64_t id = first; ids.size() < count; ++id) {
    if (storage::SlotOfRaw(id) == Slot(0)) ids.push_back(id);
  }
  return ids;
}

void PutElement(const std::string& key, uint64_t step, env::KvEngine* engine) {
  env::KvBatch batch;
  storage::PutVersion(&batch, key, Timestamp(step), "x");
  ASSERT_TRUE(engine->Write(ShardId(1), LogIndex(step), std::move(batch)).ok());
}

bool Exists(const env::KvReader& reader, const std::string& key) {
  return storage::NewestVersion(reader, key)->has_value();
}

TEST(RecordCacheTest, ElementsEqualThoseOfTheEngineHoweverManyItBeganWith) {
  const std::vector<uint64_t> allocated = IdsOfOneSlot(1, 120);
  const std::vector<uint64_t> imported = IdsOfOneSlot(storage::kImportIdsBegin, 120);
  for (uint64_t seed = 0; seed < 200; ++seed) {
    storage::MemoryKv engine;
    RecordCache cache(engine);
    Random random(seed);
    const uint64_t before = random.Below(50);
    for (uint64_t step = 1; step <= 100; ++step) {
      const auto any_key = [&] {
        const uint64_t id = (random.Chance(1, 8) ? imported : allocated)[step + random.Below(20)];
        return random.Chance(1, 2) ? storage::NodeKey(ElementId(id))
                                   : storage::RelationshipKey(RelationshipId(id));
      };
      if (step <= before) {
        PutElement(any_key(), step, &engine);
        continue;
      }
      for (int reads = 0; reads < 4; ++reads) {
        const std::string read = any_key();
        ASSERT_EQ(Exists(cache, read), Exists(engine, read)) << seed << " " << step;
      }
      PutElement(any_key(), step, &cache);
    }
  }
}

// The writes that bypass the cache show which keys it has looked up.
TEST(RecordCacheTest, NewIdsAreNotLookedUpBelowImportedOnes) {
  storage::MemoryKv engine;
  RecordCache cache(engine);
  const auto key = [](uint64_t id) { return storage::RelationshipKey(RelationshipId(id)); };
  const std::vector<uint64_t> ids = IdsOfOneSlot(1, 2);
  const uint64_t imported = IdsOfOneSlot(storage::kImportIdsBegin, 1).front();
  PutElement(key(imported), 1, &engine);
  EXPECT_FALSE(Exists(cache, key(ids[0])));
  PutElement(key(ids[0]), 2, &cache);
  PutElement(key(ids[1]), 3, &engine);
  EXPECT_TRUE(Exists(cache, key(ids[0])));
  EXPECT_FALSE(Exists(cache, key(ids[1])));
  EXPECT_TRUE(Exists(cache, key(imported)));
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
