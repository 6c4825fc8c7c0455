#include "sim/swarm/features.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/scenario/live_plan.h"
#include "sim/swarm/swarm.h"

namespace graphdb::sim {
namespace {

TEST(FeaturesTest, AnyRangeOfSeedsGivesEachFeatureItsShareOfTheTime) {
  for (const uint64_t first : {uint64_t{1}, uint64_t{987'654'321'000}}) {
    std::map<absl::string_view, double> spent;
    double time = 0;
    for (uint64_t seed = first; seed < first + 4'000; ++seed) {
      const Feature& lead = *FeaturesOfSeed(seed).front();
      spent[lead.name] += lead.cost_ms;
      time += lead.cost_ms;
    }
    double shares = 0;
    for (const Feature& feature : SwarmFeatures()) shares += feature.share;
    for (const Feature& feature : SwarmFeatures()) {
      const double due = time * feature.share / shares;
      EXPECT_NEAR(spent[feature.name], due, due / 10 + 3 * feature.cost_ms) << feature.name;
    }
  }
}

TEST(FeaturesTest, ExactlyTheCompatiblePairsAreDrawn) {
  std::set<std::pair<absl::string_view, absl::string_view>> drawn;
  for (uint64_t seed = 1; seed <= 300'000; ++seed) {
    const std::vector<const Feature*> features = FeaturesOfSeed(seed);
    ASSERT_LE(features.size(), 3u);
    for (const Feature* a : features) {
      for (const Feature* b : features) {
        if (a != b) drawn.emplace(a->name, b->name);
      }
    }
  }
  for (const Feature& a : SwarmFeatures()) {
    for (const Feature& b : SwarmFeatures()) {
      EXPECT_EQ(drawn.contains({a.name, b.name}), Compatible(a, b)) << a.name << "+" << b.name;
    }
  }
}

TEST(FeaturesTest, MigrationsHaveAThirdOfTheTimeAndMeetDrillsAndChangesOfMembers) {
  double time = 0;
  double migrating = 0;
  int runs = 0;
  int drills = 0;
  int replacements = 0;
  for (uint64_t seed = 1; seed <= 5'000; ++seed) {
    const uint32_t cost_ms = FeaturesOfSeed(seed).front()->cost_ms;
    time += cost_ms;
    const RunOptions options = DrawSwarmOptions(seed);
    if (!options.migration.has_value()) continue;
    migrating += cost_ms;
    ++runs;
    drills += options.drill != Drill::kNone ? 1 : 0;
    replacements += options.migration->live.find("replace:") != std::string::npos ? 1 : 0;
  }
  EXPECT_NEAR(migrating / time, 1.0 / 3, 0.03);
  EXPECT_GT(runs / (time / 60'000), 150) << "runs in a minute";
  EXPECT_GT(drills, 10);
  EXPECT_GT(replacements, 10);
}

TEST(FeaturesTest, AtLeastATwentiethOfTheLiveMigrationsMoveAClusterToMoreShards) {
  int live = 0;
  int resharding = 0;
  for (uint64_t seed = 1; seed <= 300'000; ++seed) {
    if (absl::string_view(FeaturesOfSeed(seed).front()->name) != "live-migration") continue;
    const RunOptions options = DrawSwarmOptions(seed);
    if (!options.migration.has_value()) continue;
    const MigrationPlan& plan = *options.migration;
    ++live;
    if (plan.source_nodes > 1 && LivePlanOf(plan).cluster_nodes > 1 && plan.source_shards > 1 &&
        plan.shards > plan.source_shards) {
      ++resharding;
    }
  }
  EXPECT_GT(resharding, live / 20);
}

}  // namespace
}  // namespace graphdb::sim
