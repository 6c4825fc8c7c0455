// Goal: packed lists keep every posting through changes, and BestOfLists skips most postings of a
// common term. core/shard/index/posting_cache_test.cc compares its results with those of Rank.
#include "core/graph/text/max_score.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace graphdb::text {
namespace {

PackedList::Ref ListOf(std::vector<Frequency> postings) {
  return PackedList::Change(std::make_shared<PackedList>(), {}, std::move(postings)).value();
}

TEST(PackedListTest, KeepsNumbersOfEveryWidth) {
  for (uint32_t bits = 1; bits <= 32; ++bits) {
    const uint32_t most = UINT32_MAX >> (32 - bits);
    std::vector<Frequency> postings;
    for (uint32_t i = 0; i < 300; ++i) postings.push_back({i, 1 + i % most, most - i % most});
    const PackedList::Ref list = ListOf(postings);
    size_t seen = 0;
    for (const PackedBlock& block : list->blocks()) {
      for (size_t i = 0; i < block.size(); ++i, ++seen) {
        ASSERT_EQ(block[i].id, seen);
        ASSERT_EQ(block[i].count, postings[seen].count) << bits;
        ASSERT_EQ(block[i].length, postings[seen].length) << bits;
      }
    }
    EXPECT_EQ(seen, postings.size());
  }
}

TEST(PackedListTest, KeepsAndFindsIdsOfEveryDistance) {
  for (uint32_t bits = 2; bits <= 64; ++bits) {
    const uint64_t ids[] = {0, 1, (UINT64_MAX >> (64 - bits)) - 1};
    const PackedList::Ref list =
        ListOf({{ids[0], 1, 2}, {ids[1], UINT32_MAX, UINT32_MAX}, {ids[2], 3, 4}});
    const PackedBlock& block = list->blocks()[0];
    for (size_t i = 0; i < 3; ++i) {
      ASSERT_EQ(block[i].id, ids[i]) << bits;
      ASSERT_EQ(block.Find(ids[i], 0), i) << bits;
    }
    ASSERT_EQ(block[2].count, 3u) << bits;
    ASSERT_EQ(block[2].length, 4u) << bits;
  }
}

TEST(PackedListTest, RefusesMalformedAndRepeatedPostings) {
  EXPECT_TRUE(Frequency::Of(1, "\2\1").ok());
  EXPECT_TRUE(absl::IsDataLoss(Frequency::Of(1, "\2").status()));
  EXPECT_TRUE(absl::IsDataLoss(Frequency::Of(1, "\xff\xff\xff\xff\x7f\1").status()));
  const PackedList::Ref list = ListOf({{7, 1, 2}});
  EXPECT_TRUE(absl::IsDataLoss(PackedList::Change(list, {}, {{7, 1, 3}}).status()));
  EXPECT_EQ(PackedList::Change(list, {7}, {{7, 1, 3}}).value()->blocks()[0][0].length, 3u);
  EXPECT_EQ(PackedList::Change(list, {8}, {}).value(), list);
}

TEST(MaxScoreTest, ACommonTermCostsFewSteps) {
  constexpr uint32_t kElements = 20'000;
  std::vector<Frequency> common;
  std::vector<Frequency> rare;
  for (uint32_t id = 1; id <= kElements; ++id) {
    common.push_back({id, 1, 10});
    if (id % 200 == 1) rare.push_back({id, id == 10'001 ? 2u : 1u, 10});
  }
  const std::string keys[] = {TermKey(0, "common"), TermKey(0, "rare")};
  const CountedLists lists = {{keys[0], {ListOf(common), common.size()}},
                              {keys[1], {ListOf(rare), rare.size()}}};
  graph::IndexDefinition index{"t", "D", {"p"}};
  index.analyzer = kDefaultAnalyzer;
  const Totals totals = {kElements, 10 * kElements};
  for (const char* const words : {"common rare", "+common +rare"}) {
    const Query query = ParseQuery(words, index).value();
    const std::vector<Hit> hits =
        BestOfLists(query, lists, totals, 1, kElements / 10).value_or(std::vector<Hit>());
    ASSERT_EQ(hits.size(), 1u) << words;
    EXPECT_EQ(hits[0].id, 10'001u);
    EXPECT_FALSE(BestOfLists(query, lists, totals, 1, 10).has_value());
    EXPECT_FALSE(BestOfLists(query, lists, {1, 10}, 1, kElements).has_value());
  }
}

}  // namespace
}  // namespace graphdb::text
