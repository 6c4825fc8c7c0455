// Goal: when raft.bootstrap is set on every node or on none, the nodes name the cause, the step
// that they advise works, and a restored snapshot is never lost to an empty cluster.
// Method: real servers on loopback; the test follows each message as an operator would.
#include <chrono>
#include <filesystem>
#include <thread>

#include "absl/strings/match.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr Duration kPatience = Duration::Seconds(60);

class FoundingTest : public ::testing::Test {
 protected:
  void SetBootstrap(int node, bool value) {
    WriteWholeFile(cluster_.config_file(node), cluster_.ConfigText(node));
    if (node == 0 && !value) cluster_.EditConfig(node, "bootstrap: true", "bootstrap: false");
    if (node != 0 && value) cluster_.EditConfig(node, "bootstrap: false", "bootstrap: true");
  }

  void Restore(int node) {
    const Finished restored = RunProgram(
        {server_, "restore", "--snapshot", RunfilePath("core/migrate/testdata/golden.gsnap.jsonl"),
         "--data-dir", cluster_.folder(node) + "/data"},
        folder_);
    ASSERT_EQ(restored.code, 0) << restored.err;
  }

  void RestoreOnNode1AndBootstrapAll() {
    Restore(0);
    for (const int node : {1, 2}) SetBootstrap(node, true);
  }

  void EmptyFoldersAndClearBootstrap(int node) {
    for (const char* part : {"/data", "/raft"}) {
      std::filesystem::remove_all(cluster_.folder(node) + part);
    }
    SetBootstrap(node, false);
  }

  void WaitForLog(int node, const std::string& text) {
    for (int i = 0; i < 600 && !absl::StrContains(cluster_.log(node), text); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    EXPECT_THAT(cluster_.log(node), HasSubstr(text));
  }

  void ExpectStops(int node, const std::string& advice) {
    EXPECT_EQ(cluster_.process(node)->Wait(kPatience), 2) << cluster_.log(node);
    EXPECT_THAT(cluster_.log(node), HasSubstr(advice));
  }

  void ExpectRestoredGraph() {
    const absl::Status healthy = cluster_.WaitHealthy(kPatience);
    ASSERT_TRUE(healthy.ok()) << healthy;
    const Finished found =
        RunProgram({RunfilePath("prod/cli/graphdb-cli"), "--config", cluster_.config_file(2),
                    "query", "MATCH (c:City) RETURN c.name"},
                   folder_);
    EXPECT_THAT(found.out, HasSubstr("Bern")) << found.err;
  }

  const std::string folder_ = FreshFolder();
  const std::string server_ = RunfilePath("prod/server/graphdb");
  TestCluster cluster_{{.program = server_, .folder = folder_, .shards = 1}};
};

TEST_F(FoundingTest, TheRestoredNodeFoundsWhenAllStartTogether) {
  RestoreOnNode1AndBootstrapAll();
  cluster_.Start(0);
  WaitForLog(0, "listening for clients");
  for (const int node : {1, 2}) cluster_.Start(node);
  for (const int node : {1, 2}) {
    ExpectStops(node, "raft.bootstrap");
    EXPECT_THAT(cluster_.log(node), Not(HasSubstr("founding cluster")));
  }
  for (const int node : {1, 2}) {
    SetBootstrap(node, false);
    cluster_.Start(node);
  }
  ExpectRestoredGraph();
}

TEST_F(FoundingTest, AnEmptyClusterThatIsStillFormingGivesWay) {
  RestoreOnNode1AndBootstrapAll();
  cluster_.Start(2);
  WaitForLog(2, "founding cluster");
  cluster_.Start(0);
  ExpectStops(2, "delete the contents of raft.data_dir and storage.data_dir on node3");
  WaitForLog(0, "founding cluster");
  // Clearing raft.bootstrap alone is not enough, and it must not stop the restored node.
  SetBootstrap(2, false);
  cluster_.Start(2);
  ExpectStops(2, "keep the cluster that holds your data");
  for (const int node : {1, 2}) {
    EmptyFoldersAndClearBootstrap(node);
    cluster_.Start(node);
  }
  ExpectRestoredGraph();
}

TEST_F(FoundingTest, AClusterThatMayHaveWritesIsLeftToTheOperator) {
  Restore(0);
  SetBootstrap(2, true);
  for (const int node : {1, 2}) cluster_.Start(node);
  for (const int node : {1, 2}) WaitForLog(node, "server: ready");
  cluster_.Start(0);
  ExpectStops(0, "storage.data_dir on every node except node1");
  for (const int node : {1, 2}) {
    EXPECT_EQ(cluster_.Terminate(node, kPatience), 0);
    EmptyFoldersAndClearBootstrap(node);
  }
  cluster_.StartAll();
  ExpectRestoredGraph();
}

TEST_F(FoundingTest, ASecondRestoredNodeIsToldToJoinEmpty) {
  RestoreOnNode1AndBootstrapAll();
  Restore(1);
  cluster_.Start(0);
  WaitForLog(0, "founding cluster");
  cluster_.Start(1);
  ExpectStops(1, "delete the contents of raft.data_dir and storage.data_dir on node2");
  for (const int node : {1, 2}) {
    EmptyFoldersAndClearBootstrap(node);
    cluster_.Start(node);
  }
  ExpectRestoredGraph();
}

TEST_F(FoundingTest, WithoutAFounderStatusAndLogNameTheCause) {
  SetBootstrap(0, false);
  for (const int node : {0, 1}) cluster_.Start(node);
  WaitForLog(0, "on every node that answers (no answer from node3)");
  EXPECT_EQ(cluster_.Status().value().nodes(2).health(), v1::UNREACHABLE);
  cluster_.Start(2);
  const std::string cause = "raft.bootstrap is false on every node, so none founds the cluster";
  for (const int node : {0, 1, 2}) WaitForLog(node, cause);
  const v1::ClusterStatus status = cluster_.Status().value();
  for (const v1::NodeStatus& node : status.nodes()) EXPECT_EQ(node.health(), v1::NODE_FORMING);
  EXPECT_THAT(status.ShortDebugString(), HasSubstr(cause));
  const Finished printed = RunProgram({RunfilePath("prod/cli/graphdb-cli"), "--config",
                                       cluster_.config_file(0), "cluster", "status"},
                                      folder_);
  EXPECT_THAT(printed.out + printed.err, HasSubstr(cause));

  EXPECT_EQ(cluster_.Terminate(1, kPatience), 0);
  SetBootstrap(1, true);
  cluster_.Start(1);
  const absl::Status healthy = cluster_.WaitHealthy(kPatience);
  EXPECT_TRUE(healthy.ok()) << healthy;
}

}  // namespace
}  // namespace graphdb::prod
