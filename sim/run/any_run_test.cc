#include <gtest/gtest.h>

#include <cstdlib>

#include "absl/strings/numbers.h"
#include "sim/run/migration_run.h"
#include "sim/run/run.h"
#include "sim/swarm/swarm.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

RunResult Play(const RunOptions& options, Recorder* recorder = nullptr) {
  RunTrace trace;
  trace.recorder = recorder;
  return ExecuteRun(options, ClusterProgramFactory(), std::move(trace));
}

RunOptions FirstMigration() {
  for (uint64_t seed = 1;; ++seed) {
    if (RunOptions options = DrawSwarmOptions(seed); options.migration) return options;
  }
}

// Hears that one run is told, not two.
class OrderRecorder final : public Recorder {
 public:
  void On(const TraceEvent& event) override {
    EXPECT_GE(event.at, last_);
    last_ = event.at;
    if (event.kind != TraceEvent::Kind::kSent) return;
    EXPECT_EQ(event.id, ++sent_);
  }
  Duration last() const { return last_; }

 private:
  Duration last_;
  uint64_t sent_ = 0;
};

TEST(AnyRunTest, AMigrationOfTheSwarmIsAFunctionOfItsSeed) {
  RunOptions options = FirstMigration();
  const RunResult once = Play(options);
  EXPECT_EQ(once.verdict, RunResult::Verdict::kOk) << once.oracle << ": " << once.message;
  EXPECT_EQ(once.seed, options.seed);
  EXPECT_GT(once.clients.acknowledged, 0u);
  EXPECT_FALSE(once.cover.empty());
  EXPECT_FALSE(once.constellations.empty());
  OrderRecorder recorder;
  EXPECT_EQ(Play(options, &recorder).trace_hash, once.trace_hash);
  EXPECT_GT(recorder.last() + Duration::Seconds(1), once.virtual_time) << "of both worlds";
  ++options.seed;  // as with `--scenario FILE --seed N`
  EXPECT_NE(Play(options).trace_hash, once.trace_hash);
}

// The swarm adds extreme sizes and limits, which the plans of the property test do not have.
TEST(AnyRunTest, TheFirstMigrationsOfTheSwarmPass) {
  int left = 20;
  if (const char* plans = std::getenv("GRAPHDB_PLANS")) {
    ASSERT_TRUE(absl::SimpleAtoi(plans, &left));
  }
  for (uint64_t seed = 1; left > 0; ++seed) {
    const RunOptions options = DrawSwarmOptions(seed);
    if (!options.migration) continue;
    --left;
    const RunResult result = Play(options);
    EXPECT_EQ(result.verdict, RunResult::Verdict::kOk)
        << "seed " << seed << ": " << result.oracle << ": " << result.message;
  }
}

TEST(AnyRunTest, TimeGoesOnInTheSecondWorld) {
  const RunOptions options = FirstMigration();
  const Duration late = Play(options).virtual_time - Duration::Milliseconds(100);
  RunTrace trace;
  trace.stop = [late](Duration now) { return now >= late; };
  EXPECT_EQ(ExecuteRun(options, ClusterProgramFactory(), std::move(trace)).oracle, "stopped");
}

TEST(AnyRunTest, APlantedBugIsAViolationWithItsOracle) {
  RunOptions options = SmallMigration(MigrationPlan());
  options.mutant = "rule-M1.oracle-above-restore";
  const RunResult result = Play(options);
  EXPECT_EQ(result.verdict, RunResult::Verdict::kViolation);
  EXPECT_FALSE(result.oracle.empty());
  options.mutant.clear();
  EXPECT_EQ(Play(options).verdict, RunResult::Verdict::kOk);
}

}  // namespace
}  // namespace graphdb::sim
