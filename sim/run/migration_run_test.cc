// Kept migration plans: those that once failed must pass, and each planted bug must be found.
#include "sim/run/migration_run.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sim/env/buggify.h"
#include "sim/env/mutants_on.h"
#include "sim/swarm/migration_draw.h"

namespace graphdb::sim {
namespace {

MigrationResult Play(const MigrationPlan& plan) { return RunMigration(SmallMigration(plan)); }

MigrationResult PlayClean(absl::string_view text) {
  MigrationResult result = Play(ParsePlan(text).value());
  EXPECT_EQ(result.failure(), "") << text;
  return result;
}

TEST(MigrationPlanTest, TextIsTheInverseOfParse) {
  Random rng(1);
  for (int i = 0; i < 200; ++i) {
    const MigrationPlan plan = DrawMigrationPlan(
        {}, [&rng](uint32_t bound) { return static_cast<uint32_t>(rng.Below(bound)); });
    EXPECT_EQ(ParsePlan(PlanText(plan)).value(), plan) << PlanText(plan);
  }
  EXPECT_EQ(PlanText(*ParsePlan("seed=3")), "seed=3");
  for (const char* bad :
       {"ids=x", "ids=0", "shards=0", "damage=fire", "forming=crash:1@2+3", "forming=kill:0@2+3",
        "forming=kill:1@2", "restore_crashes=1,,2", "read_error_percent=101", "what=1",
        "transfer=post", "rounds=full,", "source_nodes=0", "purge_percent=101", "rollback=2"}) {
    EXPECT_FALSE(ParsePlan(bad).ok()) << bad;
  }
}

TEST(MigrationRunTest, RegressionsStayClean) {
  uint64_t plans = 0;
  for (const auto& entry : std::filesystem::directory_iterator("scenarios/regressions")) {
    if (entry.path().extension() != ".plan") continue;
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);) {
      if (line.empty() || line[0] == '#') continue;
      SCOPED_TRACE(entry.path().string());
      PlayClean(line);
      ++plans;
    }
  }
  EXPECT_GT(plans, 0u);
}

TEST(MigrationRunTest, TheSamePlanGivesTheSameTrace) {
  MigrationPlan plan = *ParsePlan(
      "seed=5 restore_crashes=400 batch=3 forming=power:1@900+700 source=rare-path:1@100+50 "
      "load_ms=300 transfer=restore-import buggify=1 rollback=1");
  const MigrationResult once = Play(plan);
  EXPECT_EQ(once.failure(), "");
  EXPECT_EQ(once.run.trace_hash, Play(plan).run.trace_hash);
  plan.seed = 6;
  EXPECT_NE(once.run.trace_hash, Play(plan).run.trace_hash);
}

TEST(MigrationRunTest, HasBuggifyAndCrashesAfterRarePaths) {
  const MigrationResult result =
      PlayClean("buggify=1 transfer=import import_faults=rare-path:1@0+100,rare-path:2@0+100");
  EXPECT_TRUE(result.run.cover.contains("world.crash_after_rare_path"));
  int sites = 0;
  for (const char* site : BuggifySites()) sites += result.run.cover.contains(site) ? 1 : 0;
  EXPECT_GT(sites, 0);
}

TEST(MigrationRunTest, EachFieldOfAPlanHasItsEffect) {
  const MigrationResult imported = PlayClean(
      "transfer=import rounds=full,chained,default batch=3 import_stops=2 wrong_files=1 "
      "rollback=1");
  EXPECT_EQ(imported.files, 4u);
  EXPECT_EQ(imported.deltas_refused, 0u);
  EXPECT_GT(imported.imports_interrupted, 0u);
  EXPECT_GT(imported.reads_during_imports, 0u);
  EXPECT_GT(imported.wrong_files_refused, 0u);
  EXPECT_GT(imported.differences_found, 0u);
  EXPECT_GT(PlayClean("transfer=restore hold_bytes=500").deltas_refused, 0u);
  EXPECT_GT(PlayClean("transfer=restore release_hold=1").deltas_refused, 0u);
  EXPECT_GT(PlayClean("transfer=restore hold_ms=100 think_ms=60 round_ms=15000").deltas_refused,
            0u);
  EXPECT_LT(PlayClean("purge_percent=100 page=1").nodes, PlayClean("page=1").nodes / 2);
}

struct Planted {
  const char* mutant;
  const char* plan;  // without a seed
};

constexpr Planted kPlanted[] = {
    {"prop-P7.at-one-timestamp", "page=1"},
    {"prop-P7.page-boundary", "page=2"},
    {"prop-P31.flipped-byte", "damage=flip"},
    {"prop-P41.no-footer", "damage=truncate"},
    {"prop-P24.durable-first", ""},
    {"prop-P24.both-halves", ""},
    {"rule-M1.own-timestamp", ""},
    {"rule-M1.oracle-above-s", ""},
    {"rule-M1.oracle-above-restore", ""},
    {"rule-M1.ids-above-largest", ""},
    {"rule-M1.before-any-serves", "batch=3 restore_crashes=700"},
    {"rule-M1.unfinished-refused", "batch=3 restore_crashes=700 start_unfinished=1"},
    {"rule-M1.restore-no-gap", "transfer=restore wrong_files=1"},
    {"rule-M1.restore-same-source", "transfer=restore wrong_files=1"},
    {"rule-M1.restore-tombstones", "transfer=restore late_purge_percent=60"},
    {"rule-M1.restore-delta-raises", "transfer=restore"},
    {"rule-M1.restore-delta-unfinished",
     "transfer=restore batch=3 restore_crashes=700 start_unfinished=1"},
    {"rule-C1.hold-first",
     "transfer=restore clients=16 ids=1000 think_ms=0 load_ms=20 round_ms=10 source_nodes=3 "
     "source_shards=4 buggify=1"},
    {"rule-C1.logs-deletes", "transfer=restore"},
    {"rule-C2.close",
     "transfer=restore clients=8 ids=1000 think_ms=0 load_ms=20 round_ms=10 source_nodes=3 "
     "source_shards=2 source=lossy:1@0+60000,lossy:2@0+60000 "
     "rounds=chained,chained,chained,chained,chained,chained,"
     "chained,chained,chained,chained,chained,chained"},
    {"rule-C2.prepares-hold-back",
     "transfer=restore source_shards=4 clients=3 think_ms=1 rounds=chained,chained,chained"},
    {"rule-C3.keeps-changes", "transfer=restore rounds=full"},
    {"rule-C3.keeps-versions", "retention_periods=1 page=1 buggify=1"},
    {"rule-C3.ended-stays-ended", "transfer=restore lost_percent=1"},
    {"rule-C3.lost-hold-refused",
     "transfer=restore source_nodes=3 source_shards=3 think_ms=60 load_ms=0 hold_ms=3000 "
     "round_ms=3500 source=kill:1@2000+100"},
    {"rule-C3.hold-covers-base", "transfer=restore rounds=full"},
    {"rule-M2.fence-refuses", "transfer=restore"},
    {"rule-M2.waits-for-prepared",
     "transfer=restore source_nodes=3 source_shards=4 clients=8 ids=1000 think_ms=0 load_ms=20 "
     "fence_faults=pause:2@0+300"},
    {"rule-M2.epoch",
     "transfer=restore source_nodes=3 source_shards=4 lost_percent=1 rollback=1 "
     "abandon_commands=1"},
    {"rule-M1.own-writes", "transfer=import wrong_files=1"},
    {"rule-M1.import-same-source", "transfer=import wrong_files=1"},
    {"rule-M1.import-no-gap", "transfer=import wrong_files=1"},
    {"rule-M1.import-blocks-writes", "transfer=import"},
    {"rule-M1.import-is-hidden", "transfer=restore-import batch=3"},
    {"rule-M1.import-collects-nothing",
     "transfer=restore-import batch=20 retention_periods=1 import_stops=3"},
    {"rule-M1.import-removes-absent", "transfer=import last=full late_purge_percent=60"},
    {"rule-M1.import-both-halves", "transfer=import"},
    {"rule-M1.import-seals", "transfer=import target_clients=2 think_ms=1"},
    {"rule-M1.import-ends-readers", "transfer=import target_clients=2 think_ms=1 buggify=1"},
    {"rule-M1.import-raises-oracle", "transfer=import fence_restarts=4"},
    {"rule-M1.import-raises-ids", "transfer=import"},
    {"rule-M1.abort-undoes", "transfer=restore-import batch=3 import_stops=5 import_abort=1"},
    {"prop-P31.compare-both-ways", "transfer=restore"},
};

class PlantedBugTest : public testing::TestWithParam<Planted> {};

// The plan that finds the bug must pass without it.
TEST_P(PlantedBugTest, IsFoundByItsPlan) {
  constexpr uint64_t kSeedsMax = 200;
  MigrationPlan plan = ParsePlan(absl::StrCat("ids=9 ", GetParam().plan)).value();
  SetActiveMutant(GetParam().mutant);
  std::string failure;
  for (uint64_t seed = 1; failure.empty() && seed <= kSeedsMax; ++seed) {
    plan.seed = seed;
    for (uint32_t& crash : plan.restore_crashes) crash = static_cast<uint32_t>(seed * 97 % 1000);
    plan.damage_at = static_cast<uint32_t>(seed * 7919);
    failure = Play(plan).failure();
  }
  SetActiveMutant("");
  EXPECT_NE(failure, "");
  EXPECT_EQ(Play(plan).failure(), "");
  std::cout << "seed " << plan.seed << ": " << failure.substr(0, 200) << '\n';
}

INSTANTIATE_TEST_SUITE_P(Mutants, PlantedBugTest, testing::ValuesIn(kPlanted),
                         [](const testing::TestParamInfo<Planted>& row) {
                           return absl::StrReplaceAll(row.param.mutant, {{"-", "_"}, {".", "_"}});
                         });

}  // namespace
}  // namespace graphdb::sim
