#include "sim/env/versioned_map.h"

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

std::vector<std::string> KeysOf(const VersionedMap& map) {
  std::vector<std::string> keys;
  for (auto at = map.LowerBound(""); at != map.end(); ++at) keys.emplace_back(at->key());
  return keys;
}

// A head is filled up with zeros, and ends in the middle of longer keys.
TEST(VersionedMapTest, KeysAreInTheOrderOfTheirBytesWhereverTheyDiffer) {
  std::set<std::string> keys;
  env::KvBatch batch;
  for (size_t length = 0; length < 70; ++length) {
    for (const char filler : {'\0', '\xff'}) {
      for (const char last : {'\xff', '\x80', '\x01', '\0'}) {
        batch.Put(*keys.insert(std::string(length, filler) + last).first, "");
      }
    }
  }
  VersionedMap map;
  map.Apply(batch);
  EXPECT_EQ(KeysOf(map), std::vector<std::string>(keys.begin(), keys.end()));
  for (const std::string& key : keys) {
    EXPECT_EQ(map.LowerBound(key)->key(), key);
    EXPECT_TRUE(map.UpperBound(key) == std::next(map.LowerBound(key)));
  }
}

TEST(VersionedMapTest, ADeletedKeyStaysUntilItsLastReaderHasGone) {
  VersionedMap map;
  env::KvBatch puts;
  puts.Put("a", "old");
  map.Apply(puts);
  map.Pin(1);
  env::KvBatch deletes;
  deletes.Delete("a");
  map.Apply(deletes);
  ASSERT_NE(map.Get("a", 1), nullptr);
  EXPECT_EQ(*map.Get("a", 1), "old");
  EXPECT_EQ(map.Get("a", 2), nullptr);
  map.Unpin(1);
  EXPECT_TRUE(KeysOf(map).empty());
}

using Model = std::map<std::string, std::string>;

Model StateOf(const VersionedMap& map, uint64_t sequence) {
  Model state;
  for (const std::string& key : KeysOf(map)) {
    if (const std::string* value = map.Get(key, sequence)) state[key] = *value;
  }
  return state;
}

// Of so few keys that one batch touches some of them twice.
env::KvBatch DrawBatch(Random& random, Model* model) {
  env::KvBatch batch;
  for (uint64_t left = random.Below(6); left > 0; --left) {
    const std::string key = std::to_string(random.Below(5));
    const std::string other = std::to_string(random.Below(7));
    const uint64_t kind = random.Below(5);
    if (kind == 0) {
      batch.DeleteRange(key, other);
      if (key < other) model->erase(model->lower_bound(key), model->lower_bound(other));
    } else if (kind == 1) {
      batch.Delete(key);
      model->erase(key);
    } else {
      batch.Put(key, (*model)[key] = kind == 2 ? "" : other);
    }
  }
  return batch;
}

TEST(VersionedMapTest, BatchesAreTakenBackAndReadersSeeNeither) {
  Random random(1);
  VersionedMap map;
  Model model;
  std::vector<std::pair<Model, VersionedMap::Undo>> before;
  std::map<uint64_t, Model> readers;
  for (int step = 0; step < 5'000; ++step) {
    if (!before.empty() && random.Chance(2, 5)) {
      model = before.back().first;
      map.Revert(before.back().second);
      before.pop_back();
    } else {
      before.emplace_back().first = model;
      before.back().second = map.Apply(DrawBatch(random, &model));
    }
    ASSERT_EQ(StateOf(map, map.last()), model) << step;
    for (const auto& [sequence, seen] : readers) ASSERT_EQ(StateOf(map, sequence), seen) << step;
    if (random.Chance(1, 5)) map.Pin(readers.emplace(map.last(), model).first->first);
    if (!readers.empty() && random.Chance(1, 3)) map.Unpin(readers.extract(readers.begin()).key());
  }
}

}  // namespace
}  // namespace graphdb::sim
