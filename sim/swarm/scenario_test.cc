#include "sim/scenario/scenario.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/env/buggify.h"
#include "sim/scenario/option_table.h"
#include "sim/swarm/swarm.h"
#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {
namespace {

constexpr char kHead[] = "# name: x\nnodes 3\n";

std::string ErrorOf(const std::string& text) {
  const auto scenario = ParseScenario(text, "f.txt");
  return scenario.ok() ? "ok" : std::string(scenario.status().message());
}
std::string ErrorOfLine(const std::string& line) { return ErrorOf(absl::StrCat(kHead, line)); }

void ExpectReadsBackEqual(const Scenario& scenario) {
  const std::string text = WriteScenario(scenario, "tools/dev sim run");
  const auto parsed = ParseScenario(text, "f.txt");
  ASSERT_TRUE(parsed.ok()) << parsed.status() << "\n" << text;
  ASSERT_TRUE(*parsed == scenario) << text;
}

TEST(ScenarioTest, LinesMayEndWithACarriageReturn) {
  EXPECT_EQ(ErrorOf("# name: x\rnodes many\r"), "f.txt:2:7: 'many': expected a number from 1 to 9");
}

TEST(ScenarioTest, ReadsAWholeFile) {
  const auto parsed = ParseScenario(
      "# name: leader_crash\n"
      "# about: a leader dies under load\n"
      "# seed: 7\n"
      "# rerun: tools/dev sim run --scenario scenarios/cluster/leader_crash.txt --seed 7\n"
      "\n"
      "nodes 5\n"
      "shards 9\n"
      "duration 20s\n"
      "workload bank clients=4\n"
      "network drop=2% duplicate=100ppm delay=2ms stale-max=3s\n"
      "clock-error 12ppm\n"
      "slow-link node1 -> node3 4ms\n"
      "forming at 30ms crash node2\n"
      "at 9s heal\n"
      "at 5s crash leader shard=1 process\n"
      "at 6s partition {node1} | {node2 node3 node4 node5}\n"
      "at 8s cut node1 -> node2\n"
      "at 3s slow-disk node2 50ms\n"
      "at 3500ms slow-link node2 -> node1 400ms\n"
      "at 3600ms slow-link leader meta 20ms\n"
      "at 10s restart node1\n"
      "at 11s transfer shard=1 -> node3\n"
      "at 12s drain leader meta 500ms\n"
      "when leader shard=2 appends 5 after 20ms crash node2\n"
      "when meta elects 3 heal\n"
      "when shard=1 commits 40 pause leader shard=1 2s\n"
      "expect ok\n",
      "f.txt");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  const RunOptions& options = parsed->options;
  EXPECT_EQ(options.name, "leader_crash");
  EXPECT_EQ(options.seed, 7u);
  EXPECT_EQ(options.nodes, 5u);
  EXPECT_EQ(options.shards, 9u);
  EXPECT_EQ(options.duration, Duration::Seconds(20));
  EXPECT_EQ(options.network.drop_ppm, 20'000u);
  EXPECT_EQ(options.network.duplicate_ppm, 100u);
  EXPECT_EQ(options.network.delay_mean, Duration::Milliseconds(2));
  EXPECT_EQ(options.network.stale_max, Duration::Seconds(3));
  EXPECT_EQ(options.clock_error_ppb_max, 12'000);
  ASSERT_EQ(options.slow_links.size(), 1u);
  ASSERT_EQ(options.forming_plan.size(), 1u);
  EXPECT_EQ(ToText(options.forming_plan[0]), "at 30ms crash node2");
  EXPECT_EQ(options.workloads, (std::vector<WorkloadSpec>{{"bank", 4}}));
  ASSERT_EQ(options.plan.size(), 13u);
  EXPECT_EQ(ToText(options.plan[0]), "at 3s slow-disk node2 50ms");
  EXPECT_EQ(ToText(options.plan[1]), "at 3500ms slow-link node2 -> node1 400ms");
  EXPECT_EQ(ToText(options.plan[2]), "at 3600ms slow-link leader meta 20ms");
  EXPECT_EQ(ToText(options.plan[3]), "at 5s crash leader shard=1 process");
  EXPECT_EQ(ToText(options.plan[4]), "at 6s partition {node1} | {node2 node3 node4 node5}");
  EXPECT_EQ(ToText(options.plan[5]), "at 8s cut node1 -> node2");
  EXPECT_EQ(ToText(options.plan[6]), "at 9s heal");
  EXPECT_EQ(ToText(options.plan[7]), "at 10s restart node1");
  EXPECT_EQ(ToText(options.plan[8]), "at 11s transfer shard=1 -> node3");
  EXPECT_EQ(ToText(options.plan[9]), "at 12s drain leader meta 500ms");
  EXPECT_EQ(ToText(options.plan[10]), "when leader shard=2 appends 5 after 20ms crash node2");
  EXPECT_EQ(ToText(options.plan[11]), "when meta elects 3 heal");
  EXPECT_EQ(ToText(options.plan[12]), "when shard=1 commits 40 pause leader shard=1 2s");
  ExpectReadsBackEqual(*parsed);
}

TEST(ScenarioTest, AnActionIsWrittenAsItIsRead) {
  for (const char* line : {"at 5s rot node1",
                           "at 5s misdirect node2",
                           "at 5s wipe node3",
                           "at 5s full-disk leader meta 2s",
                           "at 5s full-disk node3",
                           "at 5s clog node1 -> node2 2s",
                           "at 5s clog leader meta 1s",
                           "at 5s slow-link node1 -> node2 0s bandwidth=8192",
                           "at 5s partition {node1 node2} | {node2 node3}",
                           "at 5s misread leader meta",
                           "at 5s bad-sector node1",
                           "at 5s lie-sync node1",
                           "at 5s lose-file node2",
                           "at 5s crash node1 forever",
                           "at 5s crash node1 process forever",
                           "at 5s cut node1 -> node2 forever node2",
                           "at 5s cut node1 -> node2 forever node1",
                           "at 5s slow-disk node1 900ms forever",
                           "at 5s upgrade node2",
                           "at 5s downgrade node3 2s"}) {
    const auto parsed = ParseScenario(absl::StrCat(kHead, line, "\n"), "f.txt");
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    ASSERT_EQ(parsed->options.plan.size(), 1u);
    EXPECT_EQ(ToText(parsed->options.plan[0]), line);
  }
}

TEST(ScenarioTest, APartitionLeavesWhoIsInOneGroup) {
  const std::vector<std::vector<NodeId>> bridge = {{NodeId(0), NodeId(1)}, {NodeId(1), NodeId(2)}};
  EXPECT_FALSE(Parted(bridge, NodeId(0), NodeId(1)));
  EXPECT_FALSE(Parted(bridge, NodeId(2), NodeId(1)));
  EXPECT_TRUE(Parted(bridge, NodeId(0), NodeId(2)));
  EXPECT_TRUE(Parted(bridge, NodeId(1), NodeId(3))) << "the others are a group, too";
  EXPECT_FALSE(Parted(bridge, NodeId(3), NodeId(4)));
}

TEST(ScenarioTest, ErrorsNamePlaceValueAndExpectation) {
  EXPECT_EQ(ErrorOf("# name: x\nnodes many\n"), "f.txt:2:7: 'many': expected a number from 1 to 9");
  EXPECT_EQ(ErrorOfLine("founder 4\n"), "f.txt:3:9: '4': expected at most the number of nodes, 3");
  EXPECT_EQ(ErrorOfLine("duration 5 s\n"),
            "f.txt:3:10: '5': expected a time such as 500ms or 5s, at most 3600s");
  EXPECT_EQ(ErrorOfLine("at 5s crash node4\n"), "f.txt:3:13: 'node4': expected node1 to node3");
  EXPECT_EQ(ErrorOfLine("at 5s cut node1 node2\n"), "f.txt:3:17: 'node2': expected ->");
  EXPECT_EQ(ErrorOfLine("at 5s cut node1 ->\n"),
            "f.txt:3:19: the end of the line: expected node1 to node3");
  EXPECT_EQ(ErrorOfLine("workload bank clients=0\n"),
            "f.txt:3:15: 'clients=0': expected clients=N with N from 1 to 64");
  EXPECT_EQ(ErrorOfLine("expect ok please\n"),
            "f.txt:3:11: 'please': expected the end of the line");
  EXPECT_EQ(ErrorOfLine("at 5s network drop=101%\n"),
            "f.txt:3:15: 'drop=101%': expected drop=N% with N from 0 to 100");
  EXPECT_EQ(ErrorOf("# name: x\n# seed: -3\nnodes 3\n"),
            "f.txt:2:9: '-3': expected a seed, a number from 0 to 2^64-1");
  EXPECT_EQ(ErrorOf("nodes 3\n"), "f.txt:2:1: the end of the file: expected a line `# name: NAME`");
  EXPECT_NE(ErrorOfLine("explode now\n").find("f.txt:3:1: 'explode': expected nodes, shards"),
            std::string::npos);
}

// The line that contradicts another one is named, not the end of the file.
TEST(ScenarioTest, WhatTheWholeFileRefusesIsNamedAtItsPlace) {
  EXPECT_EQ(ErrorOfLine("when leader shard=9 appends 5 heal\nshards 4\n"),
            "f.txt:3:13: 'shard=9': expected a shard below the number of shards, 4");
  EXPECT_EQ(ErrorOfLine("forming at 5s crash leader shard=3\n"),
            "f.txt:3:28: 'shard=3': expected a shard below the number of shards, 3");
  EXPECT_EQ(ErrorOfLine("at 40s heal\n"),
            "f.txt:3:4: '40s': expected a time before the end of the run, at most 30s");
  EXPECT_EQ(ErrorOfLine("at 40s heal\nduration 40s\n"), "ok");
  EXPECT_EQ(ErrorOfLine("when meta elects 1 after 40s heal\n"), "ok");
}

TEST(ScenarioTest, ANodeHasNoLinkToItself) {
  EXPECT_EQ(ErrorOfLine("at 5s cut node1 -> node1\n"),
            "f.txt:3:20: 'node1': expected another node than node1");
  for (const char* line :
       {"at 5s heal node2 -> node2\n", "at 5s clog node2 -> node2 1s\n",
        "at 5s slow-link node2 -> node2 1s\n", "slow-link node2 -> node2 1s\n"}) {
    EXPECT_NE(ErrorOfLine(line), "ok") << line;
  }
}

TEST(ScenarioTest, AnOptionIsThereOnce) {
  EXPECT_EQ(ErrorOfLine("nodes 3\n"),
            "f.txt:3:1: 'nodes': expected nodes once: it is in line 2 already");
  EXPECT_EQ(ErrorOfLine("network drop=1%\nnetwork delay=1ms drop=2%\n"),
            "f.txt:4:19: 'drop=2%': expected network drop= once: it is in line 3 already");
  for (const char* lines :
       {"# name: y\n", "expect ok\nexpect violation\n", "choices listed\nchoices listed\n",
        "mutant a\nmutant b\n", "at 5s network drop=1% drop=2%\n",
        "operations client0 3\noperations client0 5\n"}) {
    EXPECT_NE(ErrorOfLine(lines), "ok") << lines;
  }
  EXPECT_EQ(ErrorOfLine("workload bank clients=1\nworkload bank clients=1\n"), "ok");
}

TEST(ScenarioTest, RefusesWhatWouldBeHalfRead) {
  for (const char* line : {"at 5s\n",
                           "at soon crash node1\n",
                           "at 5s partition {node1}\n",
                           "at 5s partition {} | {node1}\n",
                           "at 5s crash\n",
                           "at 5s slow-disk node1\n",
                           "at 5s slow-disk node1 -5ms\n",
                           "at 5s crash leader\n",
                           "at 5s crash leader shard=3\n",
                           "at 99999s heal\n",
                           "shards 0\n",
                           "at 5s heal node1\n",
                           "workload poetry clients=1\n",
                           "at 5s crash node01\n",
                           "at 5s slow-link node1 -> node2\n",
                           "at 5s slow-link all\n",
                           "at 5s slow-link all 5ms bandwidth=0\n",
                           "at 5s clog node1 -> node2\n",
                           "at 5s clog all 1s bandwidth=5\n",
                           "at 5s slow-link leader meta -> node1 5ms\n",
                           "forming crash node1\n",
                           "at 5s rot leader meta\n",
                           "at 5s wipe all\n",
                           "at 5s lie-sync gateway\n",
                           "at 5s full-disk leader meta\n",
                           "at 5s full-disk all 0s\n",
                           "at 5s crash leader meta forever\n",
                           "at 5s crash node1 mid-write forever\n",
                           "at 5s crash node1 forever node1\n",
                           "at 5s cut node1 -> node2 forever\n",
                           "at 5s cut node1 -> node2 forever node3\n",
                           "at 5s rot node1 forever\n",
                           "at 5s pause node1 2s forever\n",
                           "at 5s upgrade\n",
                           "at 5s downgrade node1 soon\n",
                           "version 13\n",
                           "disk\n",
                           "disk stall=5\n",
                           "disk speed=5\n",
                           "network tail-max=0s\n",
                           "clock-error 5\n",
                           "clock-error 200000ppm\n",
                           "choice drop node1 -> node2 5\n",
                           "choices none\n",
                           "operations node1 3\n",
                           "operations client0 5 5\n",
                           "operations client0 9..7\n",
                           "operations client0\n",
                           "when leader shard=1 commits 5 heal\n",
                           "when shard=1 appends 5 heal\n",
                           "when shard=3 commits 5 heal\n",
                           "when meta elects 0 heal\n",
                           "when meta elects 1\n",
                           "epilogue happy\n",
                           "buggify\n",
                           "buggify txn.busy txn.no_such_site\n",
                           "slow-link node1 node2 5ms\n",
                           "migration ids=0\n",
                           "migration seed=7\n",
                           "migration source=crash\n",
                           "hop 5ms 6ms\n"}) {
    EXPECT_NE(ErrorOfLine(line), "ok") << line;
  }
}

TEST(ScenarioTest, AMigrationIsALineOfItsFields) {
  Scenario scenario;
  scenario.options.name = "x";
  scenario.options.migration.emplace();
  ExpectReadsBackEqual(scenario);
  EXPECT_NE(WriteScenario(scenario, "").find("\nmigration\n"), std::string::npos);
  scenario.options.migration->restore_crashes = {5, 9};
  scenario.options.migration->forming = {{PlannedFault::Kind::kDeaf, 2, 12, 30}};
  ExpectReadsBackEqual(scenario);
  EXPECT_EQ(ErrorOfLine("migration ids=9 damage=fire\n"),
            "f.txt:3:17: 'damage=fire': expected a field of a migration "
            "(sim/scenario/migration_plan.h)");
}

TEST(ScenarioTest, ALineWithoutEffectIsAnError) {
  EXPECT_EQ(ErrorOf("# name: x\nnodes 1\ndrill members\n"),
            "f.txt:3:1: 'drill' would have no effect: it needs a cluster of at least three nodes "
            "that is not lost");
  for (const char* const lines : {
           "drill outage\n",
           "reshape-founder 1\n",
           "bucket-faults 1%\n",
           "migration steps=start\n",
           "migration transfer=live cluster_nodes=1 steps=replace:leader\n",
           "reshape 1s\nmigration cluster_nodes=1\n",
           "drill users\nmigration transfer=live end_abort=1\n",
           "epilogue restore\nmigration transfer=live steps=abort\n",
           "backup 5s\nmigration hold_bytes=500\n",
           "workload bank clients=1\nmigration transfer=live steps=lose-cluster\n",
           "workload turns clients=1\nmigration\n",
           "clients lost=1%\nmigration\n",
           "lull 1s\nmigration\n",
           "forming at 1s crash node2\nmigration\n",
           "at 1s crash node2 forever\nmigration\n",
           "when meta commits 5 crash node2\nmigration shards=1\n",
       }) {
    EXPECT_EQ(ErrorOfLine(lines).rfind("f.txt:3:1: '", 0), 0u) << lines << ErrorOfLine(lines);
    EXPECT_NE(ErrorOfLine(lines).find("would have no effect: "), std::string::npos) << lines;
  }
  EXPECT_EQ(ErrorOfLine("drill members\nreshape 1s\nat 1s crash node2\nmigration\n"), "ok");
}

TEST(ScenarioTest, ALineWithoutEffectCanBeDroppedWithAWarning) {
  std::string warning;
  const absl::StatusOr<Scenario> dropped =
      ParseScenario("# name: x\nnodes 3\nlull 1s\nmigration\n", "f.txt", &warning);
  ASSERT_TRUE(dropped.ok()) << dropped.status();
  EXPECT_EQ(*dropped, *ParseScenario("# name: x\nnodes 3\nmigration\n", "f.txt"));
  EXPECT_EQ(warning.rfind("f.txt:3:1: 'lull' would have no effect: ", 0), 0u) << warning;
}

TEST(ScenarioTest, AShrunkRunIsWrittenWithoutTheLinesThatHaveLostTheirEffect) {
  Scenario scenario;
  scenario.options.reshapes_founder = true;
  EXPECT_EQ(ErrorOf(WriteScenario(scenario, "")), "ok");
}

TEST(ScenarioTest, WhateverTheSwarmDrawsReadsBackEqual) {
  std::set<FaultKind> kinds;
  for (uint64_t seed = 1; seed <= 10'000; ++seed) {
    Scenario scenario;
    scenario.options = DrawSwarmOptions(seed);
    ExpectReadsBackEqual(scenario);
    for (const FaultAction& action : scenario.options.plan) kinds.insert(action.kind);
  }
  EXPECT_EQ(kinds.size(), static_cast<size_t>(kFaultKindCount)) << "the swarm draws every kind";
}

TEST(ScenarioTest, EveryOptionReadsBackEqual) {
  for (const Option& option : OptionTable()) {
    for (const uint64_t raw : {option.low, option.low + 1, option.high - 1, option.high}) {
      Scenario scenario;
      scenario.options.version = shard::kNewestClusterVersion;  // as `users` requires
      // These give `reshape-founder` and `bucket-faults` an effect.
      scenario.options.reshape_mean = scenario.options.backup_keep = Duration::Seconds(1);
      option.set(scenario.options, raw);
      EXPECT_EQ(option.get(scenario.options), raw) << option.key;
      if (scenario.options.founder > scenario.options.nodes) {
        scenario.options.nodes = scenario.options.founder;
      }
      if (scenario.options.nodes < 3) scenario.options.reshape_mean = Duration();
      ExpectReadsBackEqual(scenario);
    }
  }
}

TEST(ScenarioTest, WhatTheSwarmDoesNotDrawReadsBackEqual) {
  Scenario scenario;
  scenario.about = "some words";
  scenario.found = "seed 7 at 0123456789ab-dirty";
  scenario.oracle = "bank";
  scenario.mutant = "rule-T3.pipeline";
  scenario.expect = Scenario::Expect::kViolation;
  scenario.options.name = "x";
  scenario.options.seed = ~uint64_t{0};
  scenario.options.mutant = "rule-T3.floor-read";
  scenario.options.operations = {{2, {3, 7, 8, 9}}, {0, {}}};
  scenario.options.tape.emplace();
  ExpectReadsBackEqual(scenario);
  for (int kind = 0; kind < kChoiceKindCount; ++kind) {
    Choice choice{static_cast<ChoiceKind>(kind), NodeActor(NodeId(1)), kWorldActor, 1'234};
    if (choice.kind == ChoiceKind::kTie) choice.who = kWorldActor;
    if (choice.kind == ChoiceKind::kDrop) choice.to = NodeActor(NodeId(2));
    if (choice.kind == ChoiceKind::kLost) choice.who = ClientActor(4);
    if (choice.kind == ChoiceKind::kBuggify) choice.number = BuggifyNumber("txn.busy", 77);
    scenario.options.tape->push_back(choice);
  }
  ExpectReadsBackEqual(scenario);
}

// Bad fixture: an option that its writer forgot.
TEST(ScenarioTest, AForgottenOptionIsSeen) {
  Scenario scenario;
  scenario.options.hop_max = Duration::Microseconds(3);
  std::string text = WriteScenario(scenario, "");
  const size_t at = text.find("hop ");
  ASSERT_NE(at, std::string::npos) << text;
  text.erase(at, text.find('\n', at) + 1 - at);
  const auto parsed = ParseScenario(text, "f.txt");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_FALSE(*parsed == scenario);
}

TEST(SwarmTest, RunsTheNewestVersionOrUpgradesToIt) {
  int to_newest = 0, from_newest = 0;
  for (uint64_t seed = 1; seed <= 1'000; ++seed) {
    const RunOptions options = DrawClusterOptions(seed);
    const bool upgrades =
        std::any_of(options.plan.begin(), options.plan.end(),
                    [](const FaultAction& action) { return action.kind == FaultKind::kUpgrade; });
    const bool newest = options.version == shard::kNewestClusterVersion;
    EXPECT_TRUE(newest || upgrades) << seed;
    if (upgrades) ++(newest ? from_newest : to_newest);
  }
  EXPECT_GT(to_newest, 15);
  EXPECT_GT(from_newest, 15);
}

TEST(SwarmTest, SeedsDifferAndSomeAreFaultFree) {
  int fault_free = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const RunOptions options = DrawClusterOptions(seed);
    // The faults of a migration are in its own plan.
    fault_free += options.plan.empty() && !options.migration ? 1 : 0;
    EXPECT_EQ(ToText(DrawSwarmOptions(seed)), ToText(DrawSwarmOptions(seed)));
  }
  EXPECT_GT(fault_free, 15);
  EXPECT_LT(fault_free, 75);
}

TEST(SwarmTest, SomeRunsReachTheFarEndsOfTheContracts) {
  int clocks = 0, tails = 0, write_errors = 0, stale_for_minutes = 0;
  for (uint64_t seed = 1; seed <= 2'000; ++seed) {
    const RunOptions options = DrawClusterOptions(seed);
    clocks += options.clock_error_ppb_max > 40'000'000 ? 1 : 0;
    tails += options.network.tail_max > Duration::Seconds(1) ? 1 : 0;
    write_errors += options.disk.write_error_ppm > 0 ? 1 : 0;
    if (options.network.stale_max < Duration::Seconds(120)) continue;
    ++stale_for_minutes;
    EXPECT_GE(options.lull, options.network.stale_max) << "they would never come: seed " << seed;
  }
  for (const int runs : {clocks, tails, write_errors, stale_for_minutes}) EXPECT_GT(runs, 2);
}

// This seed draws nine shards, a link of 57 ms and a queue of three messages.
TEST(SwarmTest, ASlowLinkCarriesEnoughForItsGroups) {
  const RunOptions options = DrawClusterOptions(3'003'644);
  ASSERT_EQ(options.shards, 9u);
  ASSERT_FALSE(options.slow_links.empty());
  EXPECT_EQ(options.network.queue_messages_max, 11u);
}

TEST(SwarmTest, EachSiteIsOnInAQuarterOfTheRunsWithFaults) {
  constexpr int kSeeds = 2'000;
  std::map<std::string, int> on;
  int with_faults = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunOptions options = DrawClusterOptions(seed);
    // A migration has its faults in a plan of its own.
    if (options.plan.empty() && !options.migration.has_value()) {
      EXPECT_TRUE(options.buggify.empty()) << "seed " << seed;
      continue;
    }
    ++with_faults;
    for (const std::string& site : options.buggify) ++on[site];
  }
  for (const char* site : BuggifySites()) {
    EXPECT_GT(on[site], with_faults * 20 / 100) << site;
    EXPECT_LT(on[site], with_faults * 30 / 100) << site;
  }
}

// What a plan has begun and not ended.
std::set<std::string> LeftOver(FaultPlan plan, const RunOptions& options) {
  SortPlan(&plan);
  std::set<std::string> left;
  const auto set = [&left](bool on, std::string what) {
    if (on) left.insert(std::move(what));
    if (!on) left.erase(what);
  };
  for (const FaultAction& action : plan) {
    const std::string link =
        action.from ? absl::StrCat(action.from->value(), ">", action.to->value()) : std::string();
    const std::string node = absl::StrCat(action.target.node.value());
    switch (action.kind) {
      case FaultKind::kCut:
      case FaultKind::kHeal:
        set(action.kind == FaultKind::kCut, "cut " + link);
        break;
      case FaultKind::kSlowLink:
        set(action.amount > Duration(), "slow link " + link);
        break;
      case FaultKind::kSlowDisk:
        set(action.amount != options.disk.sync_latency_max, "slow disk " + node);
        break;
      case FaultKind::kCrash:
      case FaultKind::kRestart:
        set(action.kind == FaultKind::kCrash, "down " + node);
        break;
      default:
        break;
    }
  }
  return left;
}

TEST(SwarmTest, SequencesComeOftenAndEnd) {
  constexpr int kSeeds = 2'000;
  int with_any = 0, forming = 0, late = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    RunOptions options;
    options.nodes = static_cast<uint32_t>(3 + seed % 3);
    DrawSequences(seed, {}, &options);
    EXPECT_EQ(LeftOver(options.plan, options), std::set<std::string>());
    EXPECT_EQ(LeftOver(options.forming_plan, options), std::set<std::string>());
    with_any += options.plan.empty() ? 0 : 1;
    forming += options.forming_plan.empty() ? 0 : 1;
    late += options.knobs == NodeKnobs() ? 0 : 1;
  }
  // Each is there in eight of a hundred runs. Of eight: 1 - 0.92^8 = 49 %, of two 15 %.
  const auto expect_percent = [](int runs, int percent, int around) {
    EXPECT_GT(runs, kSeeds * (percent - around) / 100);
    EXPECT_LT(runs, kSeeds * (percent + around) / 100);
  };
  expect_percent(with_any, 49, 4);
  expect_percent(forming, 15, 3);
  expect_percent(late, 8, 2);
}

}  // namespace
}  // namespace graphdb::sim
