#include "core/base/flat_map.h"

#include <map>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace graphdb {
namespace {

using Entries = std::vector<std::pair<int, int>>;

TEST(FlatMapTest, DoesAsStdMapAtEverySizeAndPlace) {
  constexpr int kKeys = 23;
  FlatMap<int, int> flat;
  std::map<int, int> tree;
  for (int step = 0; step < 4 * kKeys; ++step) {
    const int key = step * 7 % kKeys;
    if (step < 2 * kKeys) {
      EXPECT_EQ(flat.emplace(key, step).second, tree.emplace(key, step).second);
    } else {
      EXPECT_EQ(flat.erase(key), tree.erase(key));
    }
    ASSERT_EQ(Entries(flat.begin(), flat.end()), Entries(tree.begin(), tree.end()));
    for (int sought = -1; sought <= kKeys; ++sought) {
      EXPECT_EQ(flat.count(sought), tree.count(sought));
      EXPECT_EQ(flat.lower_bound(sought) - flat.begin(),
                std::distance(tree.begin(), tree.lower_bound(sought)));
    }
  }
}

TEST(FlatMapTest, ANewValueIsZeroAndTheOrderOfInsertionLeavesNoTrace) {
  FlatMap<int, int> counts;
  for (const int key : {2, 1, 2}) ++counts[key];
  EXPECT_EQ(counts, (FlatMap<int, int>{{1, 1}, {2, 2}}));
  EXPECT_EQ(counts.at(2), 2);
  EXPECT_DEATH(counts.at(3), "CHECK failed");
}

}  // namespace
}  // namespace graphdb
