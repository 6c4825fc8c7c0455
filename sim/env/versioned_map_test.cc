#include "sim/env/versioned_map.h"

#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

std::vector<std::string> KeysOf(const VersionedMap& map) {
  std::vector<std::string> keys;
  for (auto at = map.LowerBound(""); at != map.end(); ++at) keys.push_back(at->row->key);
  return keys;
}

// A head is filled up with zeros, and ends in the middle of longer keys.
TEST(VersionedMapTest, KeysAreInTheOrderOfTheirBytesWhereverTheyDiffer) {
  std::set<std::string> keys;
  env::KvBatch batch;
  for (size_t length = 0; length < 30; ++length) {
    for (const char filler : {'\0', '\xff'}) {
      for (const char last : {'\xff', '\x80', '\x01', '\0'}) {
        batch.Put(*keys.insert(std::string(length, filler) + last).first, "");
      }
    }
  }
  VersionedMap map;
  map.Apply(batch, 1);
  EXPECT_EQ(KeysOf(map), std::vector<std::string>(keys.begin(), keys.end()));
  for (const std::string& key : keys) {
    EXPECT_EQ(map.LowerBound(key)->row->key, key);
    EXPECT_TRUE(map.UpperBound(key) == std::next(map.LowerBound(key)));
  }
}

TEST(VersionedMapTest, ADeletedKeyStaysUntilItsLastReaderHasGone) {
  VersionedMap map;
  map.Load("a", "old");
  map.Pin(0);
  env::KvBatch batch;
  batch.Delete("a");
  map.Apply(batch, 1);
  ASSERT_NE(map.Get("a", 0), nullptr);
  EXPECT_EQ(*map.Get("a", 0), "old");
  EXPECT_EQ(map.Get("a", 1), nullptr);
  map.Unpin(0);
  EXPECT_TRUE(KeysOf(map).empty());
}

}  // namespace
}  // namespace graphdb::sim
