// Goal: a live migration survives a crash of each kind of process at each step of a switch, and the
// runs that show this are deterministic and notice planted bugs. Method: fixed plans. Random plans
// are in //core/migrate:snapshot_property_test.
#include <gtest/gtest.h>

#include <iostream>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/env/mutants_on.h"
#include "sim/migrate/migration_run.h"
#include "sim/world/live_draw.h"
#include "sim/world/live_plan.h"

namespace graphdb::sim {
namespace {

MigrationResult PlayLive(const std::string& fields, RunTrace trace = {}) {
  const absl::StatusOr<MigrationPlan> plan = ParsePlan("transfer=live " + fields);
  EXPECT_TRUE(plan.ok()) << plan.status();
  return RunMigration(SmallMigration(plan.value_or(MigrationPlan())), std::move(trace));
}

TEST(LivePlanTest, ADrawnPlanIsReadAsItIsWritten) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const MigrationPlan plan = *DrawLiveOptions(seed).migration;
    const absl::StatusOr<MigrationPlan> read = ParsePlan(PlanText(plan));
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(*read, plan) << PlanText(plan);
  }
}

TEST(LivePlanTest, ABadFieldIsRefusedByName) {
  for (const std::string field :
       {"proxies=0", "proxies=4", "page_keys=0", "steps=", "steps=jump", "steps=start:1",
        "steps=shift", "steps=shift:101", "steps=schedule:0", "steps=verify@5", "steps=wait+x",
        "steps=kill", "steps=kill:clients", "steps=power:proxy1", "steps=cut:source"}) {
    EXPECT_EQ(ParsePlan(field).status().message(), absl::StrCat("plan: '", field, "'"));
  }
}

class PhaseRecorder final : public Recorder {
 public:
  void On(const TraceEvent& event) override {
    if (event.kind == TraceEvent::Kind::kPhase) phases.emplace_back(event.text);
    if (event.kind != TraceEvent::Kind::kSent) return;
    EXPECT_EQ(event.id, ++sent_);
  }
  std::vector<std::string> phases;

 private:
  uint64_t sent_ = 0;
};

TEST(LiveRunTest, ARecordingShowsThePhasesAndDoesNotChangeTheRun) {
  const std::string plan = "source_nodes=3 steps=start,sync,shift:50,wait+500,cutover,rollback";
  const MigrationResult plain = PlayLive(plan);
  EXPECT_EQ(plain.failure(), "");
  EXPECT_EQ(plain.run.clients.unknown, 0u);
  PhaseRecorder recorder;
  RunTrace trace;
  trace.recorder = &recorder;
  EXPECT_EQ(PlayLive(plan, std::move(trace)).run.trace_hash, plain.run.trace_hash);
  const std::vector<std::string> phases = {"not started",
                                           "starting",
                                           "backfilling the cluster",
                                           "streaming to the cluster",
                                           "cutover",
                                           "streaming to the source",
                                           "rollback",
                                           "streaming to the cluster",
                                           "cutover",
                                           "streaming to the source",
                                           "finalized"};
  EXPECT_EQ(recorder.phases, phases);
  EXPECT_NE(PlayLive("seed=2 " + plan).run.trace_hash, plain.run.trace_hash);
}

// The command, and the fault with its target.
class SwitchCrashTest : public testing::TestWithParam<std::tuple<std::string, std::string>> {};

// The crash waits for the first protocol step of the switch, then for the second, and so on, until
// the switch has no further step. Afterwards the switch must succeed, and all oracles must hold.
TEST_P(SwitchCrashTest, LosesNothingAtAnyStep) {
  constexpr int kStepsMin = 10;
  constexpr int kStepsMax = 100;
  const auto [command, fault] = GetParam();
  const bool back = command == "rollback";
  int step = 1;
  for (; step < kStepsMax; ++step) {
    const std::string plan = absl::StrCat(
        "seed=", step, " shards=2 source_shards=2 clients=3 direct_percent=30 end_abort=", back,
        " steps=start,sync,", back ? "cutover,sync," : "", fault, "/", step, "+300,", command,
        ",sync");
    const MigrationResult result = PlayLive(plan);
    ASSERT_EQ(result.failure(), "") << "tools/dev property --plan \"transfer=live " << plan << "\"";
    if (result.steps_not_reached != 0) break;
    EXPECT_GT(result.run.fault_count(), 0u) << plan;
  }
  std::cout << command << ", " << fault << ": " << step - 1 << " steps\n";
  EXPECT_GT(step, kStepsMin);
  EXPECT_LT(step, kStepsMax);
}

INSTANTIATE_TEST_SUITE_P(EachProcess, SwitchCrashTest,
                         testing::Combine(testing::Values("cutover", "rollback"),
                                          testing::Values("power:source", "power:leader",
                                                          "power:other", "power:cluster",
                                                          "kill:proxy1", "kill:operator")));

struct PlantedLive {
  const char* mutant;
  const char* oracle;
  const char* plan;
};

constexpr PlantedLive kPlantedLive[] = {
    {"rule-M3.digest-covers-values", "digest", "steps=start,sync"},
};

// Each oracle of a live migration fails for a reason.
TEST(LiveRunTest, APlantedBugIsFoundByItsOracle) {
  for (const PlantedLive& planted : kPlantedLive) {
    SetActiveMutant(planted.mutant);
    const MigrationResult result = PlayLive(planted.plan);
    SetActiveMutant("");
    EXPECT_EQ(result.run.oracle, planted.oracle) << planted.mutant << ": " << result.failure();
    EXPECT_EQ(PlayLive(planted.plan).failure(), "") << planted.plan;
  }
}

}  // namespace
}  // namespace graphdb::sim
