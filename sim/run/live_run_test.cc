// Goal: a live migration survives a crash of each kind of process at each step of a switch, and the
// runs that show this are deterministic and notice planted bugs. Method: fixed plans. Random plans
// are in //core/migrate:snapshot_property_test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/sha256.h"
#include "sim/env/mutants_on.h"
#include "sim/procedures/live/arbiter_rules.h"
#include "sim/procedures/live/live_history.h"
#include "sim/run/migration_run.h"
#include "sim/scenario/live_plan.h"
#include "sim/swarm/live_draw.h"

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

// The lines of the trace, joined.
std::string TraceOf(const std::string& plan) {
  std::string lines;
  RunTrace trace;
  trace.detail = TraceLog::Detail::kShort;
  trace.sink = [&lines](absl::string_view line) { absl::StrAppend(&lines, line, "\n"); };
  EXPECT_EQ(PlayLive(plan, std::move(trace)).failure(), "");
  return lines;
}

TEST(LiveRunTest, DamageOnTheFollowerBlocksTheCutoverUntilItIsRepaired) {
  for (const char* kind : {"0", "1", "2"}) {
    EXPECT_THAT(
        TraceOf(absl::StrCat("steps=start,sync,wait+1500,shift:0,damage:", kind, ",cutover")),
        testing::ContainsRegex("`cutover` is refused.*`repair` succeeds.*world: finalized"))
        << kind;
  }
}

TEST(LiveRunTest, AComparedReadOfADamagedNodeIsReported) {
  EXPECT_THAT(TraceOf("pace_ms=20 steps=start,sync,shift:100,damage:0,wait+500,cutover"),
              testing::HasSubstr("read mismatches: 1"));
}

TEST(LiveRunTest, AMigrationWithoutItsHoldStops) {
  EXPECT_THAT(TraceOf("steps=start,sync,pause,wait+500,release,resume,wait+500"),
              testing::ContainsRegex("world: stopped.*`repair` succeeds"));
}

struct PlantedLive {
  const char* mutant;
  const char* oracle;
  const char* plan;
};

// One for each oracle that a mutant can reach.
constexpr PlantedLive kPlantedLive[] = {
    {"rule-M3.digest-covers-values", "digest", "steps=start,sync"},
    {"rule-M3.digests-equal", "switch", "steps=start,sync,damage:2,cutover"},
    {"rule-M3.follower-refuses", "fence", "direct_percent=100 steps=start,sync,cutover,wait+2000"},
    {"rule-M3.follower-redirects", "fence",
     "retention_periods=4 cluster_oracle=90000000 steps=start,sync,cutover,wait+8000"},
    {"rule-M3.epoch", "epoch", "late_percent=30 steps=start,sync,cutover,rollback,cutover"},
    {"rule-M3.abort-needs-source", "transition", "steps=start,sync,cutover,abort"},
    {"rule-M3.abandoned-stops", "liveness", "steps=start,sync,cutover,lose-cluster,wait+10"},
    {"rule-M1.stream-both-halves", "copy", "pace_ms=20 steps=start,sync,wait+1500"},
    {"rule-M1.ignores-applied", "follower",
     "pace_ms=20 steps=start,sync,kill:leader+100,wait+2000"},
    {"rule-M1.switch-raises-ids", "unique-id", "pace_ms=10 steps=start,sync,cutover,wait+500"},
    {"rule-M1.start-keeps-other-graph", "command", "steps=occupy"},
    {"rule-M4.hold-with-role", "needless-stop", "steps=start,sync,cutover"},
    {"rule-M4.carries-results", "retry-records", "steps=start,sync,cutover"},
    {"rule-M4.proxy-needs-session", "exactly-once",
     "pace_ms=20 sessionless_percent=100 lost_percent=10 load_ms=3000"},
    {"rule-M4.proxy-checks-source", "proxy", "stray_proxy=1 steps=start,sync,shift:100,wait+600"},
    {"rule-M4.proxy-names-migration", "proxy", "steps=start,sync,reuse"},
    {"rule-M4.proxy-retries-unordered", "exactly-once",
     "pace_ms=20 clients=4 ids=2 broken_percent=50 load_ms=3000"},
    {"rule-M5.fresh-round", "time-order", "pace_ms=20 steps=start,sync,shift:100,wait+500"},
    {"rule-C3.follower-ends-deltas", "holds",
     "steps=import,start,sync,cutover,wait+1000 end_abort=1"},
    {"prop-P30.same-timestamp", "comparison", "pace_ms=5 steps=start,sync,verify,verify"},
};

TEST(LiveRunTest, APlantedBugIsFoundByItsOracle) {
  constexpr int kSeedsMax = 20;
  for (const PlantedLive& planted : kPlantedLive) {
    std::string plan;
    MigrationResult result;
    SetActiveMutant(planted.mutant);
    for (int seed = 1; seed <= kSeedsMax && result.run.oracle != planted.oracle; ++seed) {
      plan = absl::StrCat("seed=", seed, " ", planted.plan);
      result = PlayLive(plan);
    }
    SetActiveMutant("");
    EXPECT_EQ(result.run.oracle, planted.oracle) << planted.mutant << ": " << result.failure();
    EXPECT_EQ(PlayLive(plan).failure(), "") << plan;
  }
}

// No mutant breaks these rules, so they are given wrong input.
TEST(ArbiterRulesTest, ABrokenAuditLogIsReported) {
  v1::LiveState state;
  state.set_phase(v1::MIGRATION_STARTING);
  EXPECT_THAT(CheckAudit({}, state)->message, testing::HasSubstr("it is empty"));
  v1::MigrationAuditEntry& entry = *state.add_audit();
  entry.set_number(1);
  entry.set_phase(state.phase());
  entry.set_hash(Sha256Of(entry.SerializeAsString()).ToHex());
  EXPECT_FALSE(CheckAudit({}, state).has_value());
  v1::LiveState changed = state;
  changed.set_paused(true);
  EXPECT_THAT(CheckAudit(state, changed)->message, testing::HasSubstr("without an entry"));
  changed.set_phase(v1::MIGRATION_STREAMING);
  EXPECT_THAT(CheckAudit(state, changed)->message, testing::HasSubstr("does not describe"));
  EXPECT_THAT(CheckTransition(state, changed)->message, testing::HasSubstr("no such transition"));
  entry.set_actor("forger");
  EXPECT_THAT(CheckAudit({}, state)->message, testing::HasSubstr("hash chain"));
}

TEST(LiveHistoryTest, AWriteWithoutACommitAndACommitWithoutAWriteAreReported) {
  LiveHistory history;
  EXPECT_EQ(history.OnCommit(1, 1, {}, "")->oracle, "phantom");
  LiveHistory::Request write;
  write.write = true;
  history.End(history.Begin(write), Duration(), Outcome::kOk, {});
  LedgerGraph graph;
  EXPECT_THAT(history.Check(&graph)->message, testing::HasSubstr("never committed"));
}

// A write fails, the source keeps the cluster's writes through 50, and the write commits at 70.
MaybeViolation CheckLateCommit(const std::vector<LiveHistory::Commit>& fences) {
  LiveHistory history;
  LiveHistory::Request write;
  write.write = true;
  write.session = write.sequence = 1;
  const size_t number = history.Begin(write);
  for (const LiveHistory::Commit& fence : fences) history.OnFence(1, 1, fence);
  history.End(number, Duration(), Outcome::kFail, {});
  history.LoseCluster();
  history.KeepThrough(Timestamp(50), Duration::Seconds(1));
  EXPECT_FALSE(history.OnCommit(1, 1, {false, Timestamp(70), {}}, "").has_value());
  LedgerGraph graph;
  return history.Check(&graph);
}

TEST(LiveHistoryTest, AFailedWriteMayCommitOnlyIfEveryFenceWasLostWithTheCluster) {
  const LiveHistory::Commit lost{true, Timestamp(51), {}};
  EXPECT_FALSE(CheckLateCommit({lost}).has_value());
  EXPECT_TRUE(CheckLateCommit({}).has_value());
  EXPECT_TRUE(CheckLateCommit({lost, {true, Timestamp(50), {}}}).has_value());
  EXPECT_TRUE(CheckLateCommit({lost, {false, Timestamp(60), {}}}).has_value());
}

}  // namespace
}  // namespace graphdb::sim
