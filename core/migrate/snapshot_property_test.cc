// The property test of migrations: rapidcheck draws plans, and the simulator runs each on whole
// machines and checks it (docs/contributing/migration-tests.md).
//
//   tools/dev property --plans 1000 --seed 3                 1000 plans of Types 2 and 3, 250 of
//   Type 1 tools/dev property --plan "seed=7 restore_crashes=700"   one plan; --trace prints its
//   events tools/dev property --plan_file FILE                      the plan in a file tools/dev
//   property --mutant rule-M1.oracle-above-s       with a planted bug
//
// A plan that fails is shrunk, printed as a command that replays it, and written to a file that
// `tools/test --out DIR` collects in DIR/plans.
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "gtest/gtest.h"
#include "rapidcheck.h"
#include "sim/env/mutants_on.h"
#include "sim/run/migration_run.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/migration_draw.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kGateSeed = 24;
constexpr uint64_t kGatePlans = 24;
constexpr uint64_t kGateLivePlans = 12;
constexpr uint64_t kLongPlans = 100;
constexpr uint64_t kLongLivePlans = 40;
constexpr uint64_t kPlansForShare = 100;

struct Arguments {
  uint64_t plans = kGatePlans;
  uint64_t live_plans = kGateLivePlans;
  uint64_t seed = kGateSeed;
  std::string plan;
  std::string mutant;
  bool trace = false;
  bool shrink = true;
};
Arguments arguments;  // LINT-OK(mutable-global): of the command line

// Of the migration guide.
enum class Type { kSnapshot, kDeltas, kLive };

// Inside a property: every draw is one of rapidcheck's, so it can shrink each of them.
MigrationPlan DrawPlan(Type type) {
  const auto dice = [](uint32_t bound) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<uint32_t>(0, bound));
  };
  const uint32_t seed = *rc::gen::noShrink(
      rc::gen::resize(rc::kNominalSize, rc::gen::inRange<uint32_t>(1, 1'000'000)));
  MigrationPlan plan = type == Type::kLive
                           ? DrawLivePlan(dice)
                           : DrawMigrationPlan({.type2 = type == Type::kDeltas}, dice);
  plan.seed = seed;
  return plan;
}

// What the plans of a run came to.
class Tally {
 public:
  void Add(const MigrationResult& result) {
    ++plans;
    ++ways[result.way];
    if (!result.refused_for.empty()) ++refused_for[result.refused_for];
    totals["snapshots broken off"] += result.snapshots_broken;
    totals["restores crashed"] += result.restores_crashed;
    totals["starts refused on half a restore"] += result.starts_refused;
    totals["deltas refused after their hold had ended"] += result.deltas_refused;
    totals["imports interrupted"] += result.imports_interrupted;
    totals["reads during imports"] += result.reads_during_imports;
    totals["wrong files refused"] += result.wrong_files_refused;
    totals["differences found after the cutover"] += result.differences_found;
    totals["files transferred"] += result.files;
    live_requests += result.run.clients.acknowledged;
    for (const auto& [probe, count] : result.run.cover) {
      if (absl::StartsWith(probe, "live.")) ++reached[probe];
    }
    transactions += result.source_transactions;
    elements += result.nodes + result.relationships;
    events += result.run.events;
    for (const auto& [kind, count] : result.run.faults) faults[kind] += count;
  }

  uint64_t WithoutRerun() const { return plans - Of(MigrationResult::Way::kRerun); }

  void Print() const {
    if (plans == 0) return;
    if (live_requests != 0) return PrintLive();
    std::cout << "plans: " << plans << ", equal without a rerun " << WithoutRerun() << " ("
              << absl::StrFormat("%.1f", 100.0 * WithoutRerun() / plans) << " %): at once "
              << Of(MigrationResult::Way::kAtOnce) << ", after a crash in the restore "
              << Of(MigrationResult::Way::kReentered)
              << "\nrefused, then equal after a rerun: " << Of(MigrationResult::Way::kRerun);
    for (const auto& [reason, count] : refused_for) std::cout << ", " << reason << " " << count;
    for (const auto& [what, count] : totals) std::cout << "\n" << what << ": " << count;
    std::cout << "\nfaults:";
    for (const auto& [kind, count] : faults) std::cout << " " << kind << " " << count;
    std::cout << "\nper plan: " << transactions / plans << " transactions on the old database, "
              << elements / plans << " elements migrated, " << events / plans << " events"
              << std::endl;
  }

  uint64_t plans = 0;

 private:
  void PrintLive() const {
    std::cout << "plans: " << plans << "\nplans that reached:";
    for (const auto& [probe, count] : reached) std::cout << " " << probe << " " << count;
    std::cout << "\nfaults:";
    for (const auto& [kind, count] : faults) std::cout << " " << kind << " " << count;
    std::cout << "\nper plan: " << live_requests / plans << " requests acknowledged, "
              << events / plans << " events" << std::endl;
  }

  uint64_t Of(MigrationResult::Way way) const {
    const auto it = ways.find(way);
    return it == ways.end() ? 0 : it->second;
  }

  std::map<MigrationResult::Way, uint64_t> ways;
  std::map<std::string, uint64_t> refused_for;
  std::map<std::string, uint64_t> faults;
  std::map<std::string, uint64_t> totals;
  std::map<std::string, uint64_t> reached;
  uint64_t live_requests = 0;
  uint64_t transactions = 0;
  uint64_t elements = 0;
  uint64_t events = 0;
};

std::string ReplayLine(const MigrationPlan& plan) {
  std::string line = absl::StrCat("tools/dev property --plan \"", PlanText(plan), "\"");
  if (!arguments.mutant.empty()) absl::StrAppend(&line, " --mutant ", arguments.mutant);
  if (const char* commit = std::getenv("GRAPHDB_COMMIT")) {
    absl::StrAppend(&line, "  # at commit ", commit);
  }
  return line;
}

// Says how to see it again, and leaves the plan where CI finds it.
void Report(const MigrationPlan& plan, const std::string& failure) {
  std::cout << "failed: " << failure << "\nreplay: " << ReplayLine(plan) << std::endl;
  const char* const folder = std::getenv("TEST_UNDECLARED_OUTPUTS_DIR");
  if (folder == nullptr) return;
  std::ofstream file(absl::StrCat(folder, "/snapshot_property_seed_", plan.seed, ".plan"));
  file << "# " << failure << "\n# replay: " << ReplayLine(plan) << "\n" << PlanText(plan) << "\n";
}

// A failed check ends the process: it reports what the world says and the plan.
const MigrationPlan* g_present = nullptr;  // LINT-OK(mutable-global): for a failed check alone

std::string CheckContext() {
  if (g_present != nullptr) Report(*g_present, "a failed check");
  return "";
}

MigrationResult Play(const MigrationPlan& plan, RunTrace trace = {}) {
  g_present = &plan;
  MigrationResult result = RunMigration(SmallMigration(plan), std::move(trace));
  g_present = nullptr;
  return result;
}

void RunGivenPlan(const std::string& text) {
  const auto plan = ParsePlan(text);
  ASSERT_TRUE(plan.ok()) << plan.status();
  RunTrace trace;
  if (arguments.trace) {
    trace.detail = TraceLog::Detail::kFull;
    trace.sink = [](absl::string_view line) { std::cout << line << "\n"; };
  }
  SetActiveMutant(arguments.mutant);
  const MigrationResult result = Play(*plan, std::move(trace));
  SetActiveMutant("");
  Tally tally;
  tally.Add(result);
  tally.Print();
  std::cout << absl::StrFormat("trace=%016x", result.run.trace_hash) << std::endl;
  if (!result.failure().empty()) Report(*plan, result.failure());
  EXPECT_EQ(result.failure(), "");
}

void CheckPlans(Type type, uint64_t plans) {
  std::cout << "seed " << arguments.seed << ", plans " << plans << std::endl;
  Tally tally;
  MigrationPlan last_failed;
  std::string failure;
  std::map<std::string, std::string> shrunk;  // many draws of a shrink give the same plan
  const auto property = [&] {
    const MigrationPlan plan = DrawPlan(type);
    if (failure.empty()) {
      const MigrationResult result = Play(plan);
      tally.Add(result);
      shrunk.clear();
      shrunk[PlanText(plan)] = result.failure();
    }
    const auto [known, added] = shrunk.try_emplace(PlanText(plan));
    if (added) known->second = Play(plan).failure();
    if (known->second.empty()) return;
    last_failed = plan;  // the last one is the smallest
    failure = known->second;
    RC_FAIL(failure);
  };
  rc::detail::TestParams params;
  params.seed = arguments.seed;
  params.maxSuccess = static_cast<int>(plans);
  params.disableShrinking = !arguments.shrink;
  SetActiveMutant(arguments.mutant);
  const rc::detail::TestResult outcome =
      rc::detail::checkTestable(property, rc::detail::TestMetadata(), params);
  SetActiveMutant("");
  tally.Print();
  if (!failure.empty()) Report(last_failed, failure);
  ASSERT_TRUE(outcome.is<rc::detail::SuccessResult>());
  // With fewer plans the share says little: one damaged copy in ten plans is chance.
  if (tally.plans >= kPlansForShare) {
    EXPECT_GE(tally.WithoutRerun() * 100, tally.plans * 90);
  }
}

TEST(MigrationProperty, Type2AndItsRollbackKeepEveryAcknowledgedWrite) {
  if (!arguments.plan.empty()) return RunGivenPlan(arguments.plan);
  CheckPlans(Type::kDeltas, arguments.plans);
}

TEST(MigrationProperty, Type1RestoresTheSnapshotOnAllReplicas) {
  if (arguments.plan.empty()) CheckPlans(Type::kSnapshot, (arguments.plans + 3) / 4);
}

TEST(MigrationProperty, Type3KeepsEveryAcknowledgedWriteAcrossCutoversAndRollbacks) {
  if (arguments.plan.empty()) CheckPlans(Type::kLive, arguments.live_plans);
}

bool ReadPlanFile(const std::string& name, std::string* plan) {
  std::ifstream file(name);
  std::string line;
  while (std::getline(file, line)) {
    if (!line.empty() && line[0] != '#') *plan = line;
  }
  return !plan->empty();
}

bool SetArgument(absl::string_view flag, const std::string& value) {
  if (flag == "--plans") {
    if (!absl::SimpleAtoi(value, &arguments.plans)) return false;
    arguments.live_plans = arguments.plans;
    return arguments.plans > 0;
  }
  if (flag == "--seed") return absl::SimpleAtoi(value, &arguments.seed);
  if (flag == "--plan") arguments.plan = value;
  if (flag == "--mutant") arguments.mutant = value;
  if (flag == "--plan_file") return ReadPlanFile(value, &arguments.plan);
  return flag == "--plan" || flag == "--mutant";
}

}  // namespace

// False: bad usage.
bool ReadArguments(int argc, char** argv) {
  if (std::getenv("GRAPHDB_LONG") != nullptr) {
    arguments.plans = kLongPlans;
    arguments.live_plans = kLongLivePlans;
  }
  if (const char* plans = std::getenv("GRAPHDB_PLANS")) {
    if (!SetArgument("--plans", plans)) return false;
  }
  for (int i = 1; i < argc; ++i) {
    const absl::string_view flag = argv[i];
    if (flag == "--trace") {
      arguments.trace = true;
    } else if (flag == "--no-shrink") {
      arguments.shrink = false;
    } else if (i + 1 == argc || !SetArgument(flag, argv[++i])) {
      return false;
    }
  }
  SetCheckContext(&CheckContext);
  return true;
}

}  // namespace graphdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (!graphdb::sim::ReadArguments(argc, argv)) {
    std::cerr << "usage: [--plans N] [--seed N] [--plan TEXT | --plan_file FILE] [--trace]"
                 " [--no-shrink] [--mutant ID]\n";
    return 2;
  }
  return RUN_ALL_TESTS();
}
