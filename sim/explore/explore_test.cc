#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/explore/exploration.h"
#include "sim/explore/feature_pairs.h"
#include "sim/explore/journal.h"
#include "sim/explore/probes.h"

namespace graphdb::sim {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(ExplorationTest, AUniformOneTriesEverySeedOnce) {
  Exploration exploration({.first_seed = 5, .last_seed = 5 + 2 * Exploration::kRound});
  uint64_t expected = 5;
  for (auto round = exploration.Next(); !round.empty(); round = exploration.Next()) {
    for (const uint64_t seed : round) {
      EXPECT_EQ(seed, expected);
      ++expected;
      exploration.Take({static_cast<uint32_t>(seed)});
    }
  }
  EXPECT_EQ(expected, 6 + 2 * Exploration::kRound);
}

TEST(ExplorationTest, TheLastSeedOfAllIsTheLast) {
  Exploration exploration({.first_seed = ~uint64_t{0} - 1});
  EXPECT_EQ(exploration.Next().size(), 2u);
  EXPECT_THAT(exploration.Next(), IsEmpty());
}

TEST(ExplorationTest, APairThatHasNotMetGetsALimitedNumberOfTrials) {
  Exploration exploration({.first_seed = 1, .seeks_pairs_after = 1});
  std::vector<std::string> met = CompatiblePairs();
  const std::string missing = "bank+crashes";
  ASSERT_EQ(std::erase(met, missing), 1u);
  exploration.Take(FeaturesOf(RunResult(), met));
  EXPECT_EQ(exploration.novel_runs(), 0u);
  uint64_t next_uniform = 1;
  uint32_t aimed = 0;
  for (int round = 0; round < 5; ++round) {
    for (const uint64_t seed : exploration.Next()) {
      if (seed == next_uniform) {
        ++next_uniform;
        continue;
      }
      EXPECT_THAT(PairsPlanned(seed), testing::Contains(missing));
      ++aimed;
    }
  }
  EXPECT_EQ(aimed, PairSeeker::kAttemptsMax);
}

TEST(ExplorationTest, OnlyWhatNoTrialShowedBeforeIsNew) {
  Exploration exploration({});
  EXPECT_THAT(exploration.Take({3, 5}), ElementsAre(3, 5));
  EXPECT_THAT(exploration.Take({3, 4, 5}), ElementsAre(4));
  EXPECT_THAT(exploration.Take({3, 4, 5}), IsEmpty());
  EXPECT_EQ(exploration.novel_runs(), 2u);
}

TEST(FeaturesTest, CountsByMagnitudeAndFaultsByPairs) {
  RunResult few;
  few.cover = {{"a", 5}};
  RunResult as_few = few;
  as_few.cover["a"] = 7;
  RunResult many = few;
  many.cover["a"] = 8;
  EXPECT_EQ(FeaturesOf(few), FeaturesOf(as_few));
  EXPECT_NE(FeaturesOf(few), FeaturesOf(many));
  RunResult faults;
  faults.faults = {{"crash", 1}, {"cut", 1}, {"rot", 1}};
  EXPECT_EQ(FeaturesOf(faults).size(), 3u);
}

TEST(JournalTest, ALineIsReadAsItWasWritten) {
  JournalLine line;
  line.seed = 17;
  line.trace_hash = 0x0123456789abcdef;
  line.events = 99;
  EXPECT_EQ(FormatJournalLine(line), "17 17 ok 0123456789abcdef 99 -\n");
  line.fresh = {1, 0xfe};
  line.verdict = RunResult::Verdict::kViolation;
  line.oracle = "bank";
  line.message = "sum \"3\"\n  of 4";
  std::string text = FormatJournalLine(line);
  ASSERT_EQ(text.back(), '\n');
  text.pop_back();
  const auto parsed = ParseJournalLine(text);
  ASSERT_TRUE(parsed.has_value()) << text;
  EXPECT_EQ(*parsed, line);
}

TEST(JournalTest, WhatACrashToreOffIsNoLine) {
  JournalLine line;
  line.seed = 17;
  line.verdict = RunResult::Verdict::kViolation;
  line.oracle = "bank";
  line.message = "sum 3";
  const std::string text = FormatJournalLine(line);
  for (size_t size = 0; size + 1 < text.size(); ++size) {
    EXPECT_FALSE(ParseJournalLine(text.substr(0, size)).has_value()) << text.substr(0, size);
  }
}

TEST(ProbesTest, WhatExploreCanNotReachIsNeverMissed) {
  const auto probes = ParseProbes("raft.a\nraft.b | Needs a test.\nraft.c\n");
  ASSERT_EQ(probes.size(), 3u);
  EXPECT_EQ(probes[1].name, "raft.b");
  EXPECT_EQ(probes[1].why_not, "Needs a test.");
  EXPECT_EQ(NeverHit(probes, {"raft.a"}), std::vector<std::string>{"raft.c"});
  EXPECT_TRUE(NeverHit(probes, {"raft.a", "raft.c"}).empty());
  EXPECT_TRUE(HitAfterAll(probes, {"raft.a", "raft.c"}).empty());
  EXPECT_EQ(HitAfterAll(probes, {"raft.b"}), std::vector<std::string>{"raft.b"});
  EXPECT_GT(KnownProbes().size(), 50u);
}

}  // namespace
}  // namespace graphdb::sim
