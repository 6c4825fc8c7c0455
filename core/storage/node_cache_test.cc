#include "core/storage/node_cache.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/env/random.h"
#include "core/storage/keys.h"
#include "core/storage/memory_kv.h"

namespace graphdb::storage {
namespace {

void Write(env::KvBatch batch, MemoryKv* kv, NodeCache* cache) {
  cache->OnBatch(batch);
  ASSERT_TRUE(kv->Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
}

void Put(uint64_t node, uint64_t ts, MemoryKv* kv, NodeCache* cache) {
  env::KvBatch batch;
  PutVersion(&batch, NodeKey(ElementId(node)), Timestamp(ts), std::string(ts, 'v'));
  Write(std::move(batch), kv, cache);
}

Versioned Read(const MemoryKv& kv, NodeCache* cache, const std::string& key, Timestamp ts) {
  NodeReader reader(kv, cache);
  return *reader.At(key, ts).value();
}

Versioned Read(const MemoryKv& kv, NodeCache* cache, uint64_t node, Timestamp ts) {
  return Read(kv, cache, NodeKey(ElementId(node)), ts);
}

// The unique keys differ from each other, and from the nodes, in one field only.
std::string AnyKey(Random& random) {
  const uint64_t number = 1 + random.Below(3);
  if (random.Chance(1, 2)) return NodeKey(ElementId(number));
  Hash128 value;
  value.high = number;
  value.low = random.Below(2);
  return UniqueKey(value, 1 + random.Below(2));
}

// Versions are added and removed in any order, as imports and the collector do.
TEST(NodeCacheTest, ReadsEqualThoseOfTheEngine) {
  for (const size_t bytes : {size_t{0}, size_t{1'000}, size_t{4} << 20}) {
    Random random(bytes);
    MemoryKv kv;
    NodeCache cache(bytes);
    for (int step = 0; step < 20'000; ++step) {
      const Timestamp ts(1 + random.Below(6));
      const std::string key = AnyKey(random);
      env::KvBatch batch;
      const uint64_t kind = random.Below(100);
      if (kind < 15) PutVersion(&batch, key, ts, std::to_string(step));
      if (kind >= 15 && kind < 20) PutTombstone(&batch, key, ts);
      if (kind >= 20 && kind < 40) batch.Delete(VersionedKey(key, ts));
      if (kind == 40) batch.DeleteRange(key, PrefixRange(key).end);
      Write(std::move(batch), &kv, &cache);
      ASSERT_EQ(Read(kv, &cache, key, ts), Read(kv, nullptr, key, ts)) << step;
      ASSERT_LE(cache.bytes(), bytes);
    }
  }
}

TEST(NodeCacheTest, AWriteKeepsItsNodeCached) {
  MemoryKv kv;
  NodeCache cache(1 << 20);
  EXPECT_TRUE(Read(kv, &cache, 1, kMaxTimestamp).tombstone);
  Put(1, 3, &kv, &cache);
  EXPECT_EQ(Read(MemoryKv(), &cache, 1, Timestamp(3)).value, "vvv");
}

TEST(NodeCacheTest, AWorkersNodesAreKeptUnlessTheyMayHaveChanged) {
  MemoryKv kv;
  NodeCache cache(1 << 20);
  Put(1, 3, &kv, &cache);
  const auto outdated = cache.Lend({});
  Read(kv, outdated.get(), 1, kMaxTimestamp);
  Put(1, 4, &kv, &cache);
  cache.TakeBack(*outdated);
  EXPECT_EQ(cache.Prefetch({NodeKey(ElementId(1))}), 0u);
  const auto current = cache.Lend({});
  Read(kv, current.get(), 1, kMaxTimestamp);
  cache.TakeBack(*current);
  EXPECT_EQ(Read(MemoryKv(), &cache, 1, kMaxTimestamp).ts, Timestamp(4));
}

TEST(NodeCacheTest, AWorkerGetsTheCachedKeysOfItsRead) {
  MemoryKv kv;
  NodeCache cache(1 << 20);
  Put(1, 3, &kv, &cache);
  Read(kv, &cache, 1, kMaxTimestamp);
  const auto lent = cache.Lend({NodeKey(ElementId(1)), RelationshipKey(RelationshipId(1))});
  Put(1, 4, &kv, &cache);
  EXPECT_EQ(Read(MemoryKv(), lent.get(), 1, kMaxTimestamp).value, "vvv");
  cache.TakeBack(*lent);
  EXPECT_EQ(Read(MemoryKv(), &cache, 1, kMaxTimestamp).value, "vvvv");
}

}  // namespace
}  // namespace graphdb::storage
