// Goal: indexes and constraints arrive through every kind of migration, and the oracle notices when
// they do not. Method: fixed plans, and wrong input for the checks.
#include "sim/procedures/migration/schema_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sim/env/mutants_on.h"
#include "sim/run/migration_run.h"

namespace graphdb::sim {
namespace {

using ::testing::HasSubstr;

graph::IndexDefinition Unique() { return {"one", "Twin", {"key"}, true}; }

std::string Message(const MaybeViolation& violation) { return violation ? violation->message : ""; }

TEST(SchemaOracleTest, FindsADuplicate) {
  LedgerGraph graph;
  const auto add = [&graph](uint64_t id, const std::string& label, int64_t key) {
    graph.nodes[id].element = {ElementId(id), {label}, {{"key", graph::Value::Integer(key)}}};
  };
  add(1, "Twin", 1);
  add(2, "Twin", 2);
  add(3, "Other", 1);
  EXPECT_EQ(Message(CheckConstraintsHold({Unique()}, graph, "it")), "");
  add(4, "Twin", 1);
  EXPECT_THAT(Message(CheckConstraintsHold({Unique()}, graph, "it")), HasSubstr("nodes 1 and 4"));
}

TEST(SchemaOracleTest, FindsALostCreateAndALostDrop) {
  const KnownDefinitions created{{Unique()}, {}};
  const KnownDefinitions dropped{{}, {"one"}};
  EXPECT_THAT(Message(CheckAcknowledged({}, created, created, "it")), HasSubstr("CREATE"));
  EXPECT_THAT(Message(CheckAcknowledged({Unique()}, dropped, dropped, "it")), HasSubstr("DROP"));
  EXPECT_EQ(Message(CheckAcknowledged({}, created, dropped, "it")), "");
  EXPECT_EQ(Message(CheckAcknowledged({Unique()}, created, dropped, "it")), "");
  EXPECT_THAT(Message(CheckSameDefinitions({}, {Unique()}, "it")), HasSubstr("lacks"));
  EXPECT_THAT(Message(CheckSameDefinitions({Unique()}, {}, "it")), HasSubstr("should not have"));
}

struct Case {
  const char* mutant;
  const char* plan;
};

// Each plan is tried with seeds from 1 on, so that a change of the schedule does not outdate it.
TEST(SchemaRunTest, APlanIsCleanAndFailsWithItsPlantedBug) {
  constexpr uint64_t kSeedsMax = 200;  // about one seed in 30 finds the first mutant
  const Case cases[] = {
      {"rule-M6.file-in-force", "schema_ms=5 load_ms=30 transfer=restore rounds=chained,chained"},
      {"rule-M6.restore-delta", "schema_ms=60 load_ms=200 transfer=restore"},
      {"rule-M6.import-drops", "schema_ms=200 load_ms=500 round_ms=500 transfer=import"},
      {"rule-M6.own-constraint", "schema_ms=60 load_ms=100 transfer=import wrong_files=1"},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(one.mutant);
    MigrationPlan plan = ParsePlan(one.plan).value();
    SetActiveMutant(one.mutant);
    while (plan.seed <= kSeedsMax && RunMigration(SmallMigration(plan)).failure().empty()) {
      ++plan.seed;
    }
    SetActiveMutant("");
    EXPECT_LE(plan.seed, kSeedsMax);
    EXPECT_EQ(RunMigration(SmallMigration(plan)).failure(), "") << PlanText(plan);
  }
}

TEST(SchemaRunTest, ALiveMigrationCarriesChangesInBothDirections) {
  const MigrationPlan plan =
      ParsePlan(
          "transfer=live schema_ms=300 steps=start,sync,cutover,wait+1500,sync,rollback,"
          "wait+1500")
          .value();
  const MigrationResult result = RunMigration(SmallMigration(plan));
  EXPECT_EQ(result.failure(), "");
  EXPECT_TRUE(result.run.cover.contains("live.indexes_adopted"));
}

}  // namespace
}  // namespace graphdb::sim
