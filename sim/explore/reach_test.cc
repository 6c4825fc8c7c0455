// How explore --changed gets from a changed line to features, and from features to seeds.
#include "sim/explore/reach.h"

#include <set>

#include "absl/algorithm/container.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/explore/feature_lanes.h"

namespace graphdb::sim {
namespace {

TEST(ReachTest, ALineBelongsToTheFunctionOrClassAboveIt) {
  EXPECT_THAT(ScopesOfLines("// f(x)\r\n"
                            "Task<bool> A::Run(\r\n"
                            "    int x) {\r\n"
                            "}\r\n"
                            "\r\n"
                            "int One() { return 1; }\n"
                            "\n"
                            "class B : public C {\n"
                            " public:\n"
                            "};"),
              testing::ElementsAre("", "A::Run", "A::Run", "A::Run", "", "One", "", "B", "B", "B"));
}

TEST(ReachTest, AScopeFallsBackToItsFileAndThenToItsFolder) {
  const ReachTable table(
      "# head\ncore/a/x.cc bank\n F crashes\n G -\ncore/a/y.cc -\n"
      "core/a/z.cc keys\ncore/a/b/x.cc wide\n");
  EXPECT_THAT(table.FeaturesFor("core/a/x.cc", "F"), testing::ElementsAre("crashes"));
  EXPECT_THAT(table.FeaturesFor("core/a/x.cc", "G"), testing::ElementsAre("bank"));
  EXPECT_THAT(table.FeaturesFor("core/a/x.cc", "New"), testing::ElementsAre("bank"));
  EXPECT_THAT(table.FeaturesFor("core/a/new.cc", "F"), testing::ElementsAre("bank", "keys"));
  EXPECT_TRUE(table.IsNeverEntered("core/a/x.cc", "G"));
  EXPECT_TRUE(table.IsNeverEntered("core/a/y.cc", "F"));
  EXPECT_FALSE(table.IsNeverEntered("core/a/x.cc", "F"));
}

TEST(FeatureLanesTest, MostOfTheTimeGoesToTheChosenFeature) {
  FeatureLanes lanes({{"drill-backup", 1}, {"unknown", 9}}, 1, ~uint64_t{0});
  uint64_t chosen_ms = 0, all_ms = 0;
  for (int run = 0; run < 500; ++run) {
    const std::vector<const Feature*> features = FeaturesOfSeed(*lanes.NextSeed());
    const auto is_chosen = [](const Feature* feature) { return feature->name == "drill-backup"; };
    all_ms += features.front()->cost_ms;
    if (absl::c_any_of(features, is_chosen)) chosen_ms += features.front()->cost_ms;
  }
  EXPECT_NEAR(100.0 * chosen_ms / all_ms, 80, 3);
}

TEST(FeatureLanesTest, EverySeedOfTheRangeComesOnce) {
  FeatureLanes lanes({{"bank", 1}, {"crashes", 2}}, 11, 310);
  std::set<uint64_t> seeds;
  while (const std::optional<uint64_t> seed = lanes.NextSeed()) {
    EXPECT_TRUE(seeds.insert(*seed).second) << *seed;
  }
  EXPECT_EQ(seeds.size(), 300u);
  EXPECT_EQ(*seeds.begin(), 11u);
  EXPECT_EQ(*seeds.rbegin(), 310u);
}

}  // namespace
}  // namespace graphdb::sim
