// Runs every drill on a cluster without load, and checks that the drills notice planted bugs.
#include "sim/procedures/drills/drills.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "sim/env/mutants_on.h"
#include "sim/procedures/drills/access_table.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

RunOptions Options(Drill drill, uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  options.nodes = seed % 3 == 0 ? 5 : 3;
  options.version = shard::kNewestClusterVersion;
  options.drill = drill;
  return options;
}

std::string Verdict(Drill drill, uint64_t seed, const std::string& mutant = "") {
  SetActiveMutant(mutant);
  Deployment deployment(seed, std::nullopt, {Options(drill, seed), ClusterProgramFactory()}, {});
  const auto activity = MakeDrill(deployment, ClusterProgramFactory());
  deployment.Form();
  deployment.EndFaults();
  if (activity->SetUp() && activity->Finish() && deployment.CheckReplicas(Side::kCluster))
    activity->Conclude();
  SetActiveMutant("");
  return deployment.SoFar().message;
}

bool Finds(Drill drill, const std::string& mutant) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    if (!Verdict(drill, seed, mutant).empty()) return true;
  }
  return false;
}

TEST(DrillsTest, TheProductPassesEveryDrill) {
  for (const Drill drill : {Drill::kUsers, Drill::kMembers, Drill::kRecover, Drill::kRebuild,
                            Drill::kTransfer, Drill::kStatements}) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      EXPECT_EQ(Verdict(drill, seed), "")
          << "drill " << static_cast<int>(drill) << ", seed " << seed;
    }
  }
}

TEST(DrillsTest, TheProductPassesTheDrillsOfOperations) {
  for (const Drill drill : {Drill::kBackup, Drill::kZones, Drill::kUpgrade, Drill::kAbandon}) {
    for (uint64_t seed = 1; seed <= 9; ++seed) {
      EXPECT_EQ(Verdict(drill, seed), "")
          << "drill " << static_cast<int>(drill) << ", seed " << seed;
    }
  }
}

TEST(DrillsTest, TheReportedHealthIsTrue) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    EXPECT_EQ(Verdict(Drill::kHealth, seed), "") << "seed " << seed;
  }
  EXPECT_TRUE(Finds(Drill::kHealth, "rule-H1.stop-keeps-majority"));
  EXPECT_TRUE(Finds(Drill::kHealth, "rule-H2.ready-after-copy"));
}

TEST(DrillsTest, DamageIsFoundContainedAndHealed) {
  for (uint64_t seed = 1; seed <= 24; ++seed) {
    EXPECT_EQ(Verdict(Drill::kScrub, seed), "") << "seed " << seed;
  }
  for (const char* mutant :
       {"rule-D1.two-agree", "rule-D2.quarantine", "rule-D3.intact-majority"}) {
    EXPECT_TRUE(Finds(Drill::kScrub, mutant)) << mutant;
  }
}

std::string FirstFailureOfRowLoads(const std::string& mutant,
                                   bool (*trial)(Deployment&) = TryRowLoads) {
  SetActiveMutant(mutant);
  std::string failure;
  for (uint64_t seed = 1; seed <= 40 && failure.empty(); ++seed) {
    Deployment cluster(seed, std::nullopt, {Options(Drill::kNone, seed), ClusterProgramFactory()},
                       {});
    if (!trial(cluster)) failure = std::to_string(seed) + ": " + cluster.SoFar().message;
  }
  SetActiveMutant("");
  return failure;
}

TEST(DrillsTest, ABulkLoadLeavesAllRowsOrNone) {
  EXPECT_EQ(FirstFailureOfRowLoads(""), "");
  for (const char* mutant : {"rule-L8.run-entries", "rule-L8.run-counts"}) {
    EXPECT_NE(FirstFailureOfRowLoads(mutant), "") << mutant;
  }
}

TEST(DrillsTest, AnImportInBatchesWritesEachRowOnce) {
  EXPECT_EQ(FirstFailureOfRowLoads("", TryBatchedImport), "");
  for (const char* mutant : {"rule-M11.ledger-has-label", "rule-M11.batch-commits-once"}) {
    EXPECT_NE(FirstFailureOfRowLoads(mutant, TryBatchedImport), "") << mutant;
  }
}

TEST(DrillsTest, ABulkLoadYieldsToWrites) {
  EXPECT_EQ(FirstFailureOfRowLoads("", TryYieldingLoad), "");
  for (const char* mutant : {"rule-M10.write-removes-load", "rule-M10.load-is-told"}) {
    EXPECT_NE(FirstFailureOfRowLoads(mutant, TryYieldingLoad), "") << mutant;
  }
}

TEST(DrillsTest, PlantedBugsAreNoticed) {
  EXPECT_TRUE(Finds(Drill::kRecover, "rule-C4.recovery-forks"));
  EXPECT_TRUE(Finds(Drill::kRecover, "rule-C4.delta-same-history"));
  EXPECT_TRUE(Finds(Drill::kRebuild, "rule-P4.outdated-stops"));
}

Console FormWithAdmin(Deployment& deployment) {
  deployment.Form();
  deployment.EndFaults();
  deployment.outside().LogIn("root");
  Console console(deployment, "users");
  AwaitWhole(console);
  console.Insist(AdminCommand("user { add { name: 'root' role: ROLE_ADMIN } }"));
  return console;
}

// Every node crashes when a change of users is acknowledged, and only one of them restarts.
std::string FirstForgottenChangeOfUsers(const char* mutant) {
  SetActiveMutant(mutant);
  std::string failure;
  for (uint32_t seed = 1; seed <= 12 && failure.empty(); ++seed) {
    Deployment deployment(seed, std::nullopt,
                          {Options(Drill::kNone, seed), ClusterProgramFactory()}, {});
    Console console = FormWithAdmin(deployment);
    if (seed % 2 == 0) {
      console.Insist(AdminCommand("user { add { name: 'ada' role: ROLE_ADMIN } }"));
      console.Insist(AdminCommand("user { remove: 'ada' }"));
    }
    for (const NodeId node : console.nodes()) console.Crash(node);
    const NodeId survivor(seed % 3);
    console.Restart(survivor);
    console.SetGateways({survivor});
    console.ExpectRefusal(As("ada", AdminCommand("raft_stats {}")), v1::NOT_LOGGED_IN, "");
    console.Insist(AdminCommand("raft_stats {}"));
    failure = deployment.SoFar().message;
  }
  SetActiveMutant("");
  return failure;
}

TEST(DrillsTest, AnAcknowledgedChangeOfUsersSurvivesARestartWithoutAQuorum) {
  EXPECT_EQ(FirstForgottenChangeOfUsers(""), "");
  EXPECT_NE(FirstForgottenChangeOfUsers("rule-A3.users-stored"), "");
}

// The last node hears of a change of users from its peers, but never receives it from the leader.
// Returns false if it leads the meta group or receives the change after an election.
bool LoseAChangeOfUsers(Console& console, NodeId survivor) {
  const NodeId leader = console.world().LeaderOf(kMetaGroup).value_or(survivor);
  if (leader == survivor) return false;
  console.Cut(leader, survivor);
  console.Send(NodeId(1 - leader.value()), AdminCommand("user { remove: 'ada' }"));
  console.RunFor(Duration::Milliseconds(200));
  for (const NodeId node : console.AllBut(survivor)) console.Crash(node);
  console.HealNetwork();
  const CallResult result = console.Call(survivor, AdminCommand("raft_stats {}"));
  return absl::StrContains(result.response.error().message(), "is catching up");
}

// The advice of docs/operating/nodes.md for a survivor that refuses every client.
TEST(DrillsTest, ASurvivorThatHasLostAChangeOfUsersCanBeRecoveredAfterARestart) {
  int recovered = 0;
  for (const uint64_t seed : {1, 2, 4, 5, 7, 8}) {
    Deployment deployment(seed, std::nullopt,
                          {Options(Drill::kNone, seed), ClusterProgramFactory()}, {});
    Console console = FormWithAdmin(deployment);
    console.Insist(AdminCommand("user { add { name: 'ada' role: ROLE_READER } }"));
    console.RunFor(Duration::Seconds(2));
    const NodeId survivor(2);
    if (!LoseAChangeOfUsers(console, survivor)) continue;
    for (const NodeId lost : console.AllBut(survivor))
      deployment.observer(Side::kCluster).ExpectRecoveryWithout(lost, StoreId());
    console.Reboot(survivor);
    console.SetGateways({survivor});
    console.Insist(AdminCommand("recover { lost: 'node1' lost: 'node2' apply: true }"));
    console.Insist(AdminCommand("user { remove: 'ada' }"));
    console.Insist(CypherCommand("MATCH (n) RETURN count(n)"));
    console.ExpectRefusal(As("ada", CypherCommand("RETURN 1")), v1::NOT_LOGGED_IN, "");
    EXPECT_EQ(deployment.SoFar().message, "") << "seed " << seed;
    ++recovered;
  }
  EXPECT_GT(recovered, 0);
}

}  // namespace
}  // namespace graphdb::sim
