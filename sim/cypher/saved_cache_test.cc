// The read cache survives a restart and a burst of writes, and never trusts its file (rule R4).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/cluster/node/node.h"
#include "sim/cypher/test_cluster.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kSumOfAll = 2000 * 2001 / 2;

// The graph exceeds the memory of the cache.
class SavedCacheTest : public testing::Test {
 protected:
  explicit SavedCacheTest(uint32_t nodes = 1)
      : cluster_({}, Configure, {.nodes = nodes, .shards = 2}) {
    Run("UNWIND range(1, 2000) AS i CREATE (:A {i: i})-[:R]->(:B)");
    Wait(5);
    EXPECT_EQ(CachedSum(), kSumOfAll);
    Wait(5);
  }
  ~SavedCacheTest() override { SetActiveMutant(""); }

  static void Configure(cluster::NodeOptions* options) {
    options->read_cache_bytes = 100'000;
    options->tuning.image_block_bits = 8;
    options->history.retention = Duration();
    options->tuning.version_retention_periods = 200;
  }
  v1::QueryRows Run(const std::string& text) { return cluster_.Query(text); }
  int64_t CachedSum() {
    const v1::QueryRows rows = Run("PROFILE MATCH (a:A)-[:R]->(:B) RETURN sum(a.i)");
    EXPECT_THAT(rows.DebugString(), testing::HasSubstr("CachedExpand"));
    return rows.rows(0).values(0).int_value();
  }
  void Wait(int seconds) { cluster_.RunFor(Duration::Seconds(seconds)); }
  std::string& File() { return cluster_.world().saved_cache(NodeId(0)); }
  void RestartWith(const std::string& file) {
    File() = file;
    cluster_.world().CopyFolders(NodeId(0));
    Wait(5);
  }
  cluster::ReadCacheStats Stats() {
    return cluster_.world().program(NodeId(0))->cluster_node()->work().read_cache;
  }

  TestCluster cluster_;
};

TEST_F(SavedCacheTest, ARestartLoadsNothing) {
  EXPECT_LE(Stats().bytes, 100'000u);
  EXPECT_EQ(Stats().waits_total, 1u);
  Run("MATCH (a:A {i: 7}) DETACH DELETE a");
  Wait(300);
  Run("MATCH (a:A {i: 9}) SET a.i = 0");
  RestartWith(File());
  EXPECT_EQ(CachedSum(), kSumOfAll - 7 - 9);
  EXPECT_EQ(Stats().loads_total, 0u);
  EXPECT_EQ(Stats().waits_total, 0u);
}

TEST_F(SavedCacheTest, ABurstOfWritesLoadsNothing) {
  Run("MATCH (a:A) SET a.i = 2 * a.i");
  Run("MATCH (a:A)-[r]->() WHERE a.i > 20 DELETE r");
  EXPECT_EQ(CachedSum(), 110);
  EXPECT_EQ(Stats().loads_total, 1u);
  EXPECT_EQ(Stats().reuses_total, 1u);
}

TEST_F(SavedCacheTest, ADamagedFileIsNotUsed) {
  const std::string whole = File();
  ASSERT_GT(whole.size(), 1000u);
  for (size_t at = 1; at < whole.size() - 100; at += whole.size() / 7) {
    std::string flipped = whole;
    flipped[at] = static_cast<char>(flipped[at] ^ 4);
    for (const std::string& damaged : {flipped, whole.substr(0, at)}) {
      RestartWith(damaged);
      EXPECT_EQ(CachedSum(), kSumOfAll);
      EXPECT_EQ(Stats().loads_total, 1u) << at;
    }
  }
}

TEST_F(SavedCacheTest, AFileThatMissesACollectedDeletionIsNotUsed) {
  const std::string stale = File();
  Run("MATCH (a:A {i: 7}) DETACH DELETE a");
  Wait(600);
  RestartWith(stale);
  EXPECT_EQ(CachedSum(), kSumOfAll - 7);
  SetActiveMutant("rule-R4.compares-counts");
  RestartWith(stale);
  EXPECT_EQ(CachedSum(), kSumOfAll);
}

TEST_F(SavedCacheTest, AFileOfAnotherStoreIsNotUsed) {
  const std::string foreign = File();
  cluster_.world().Wipe(NodeId(0));
  Wait(20);
  Run("UNWIND range(1, 2000) AS i CREATE (:A {i: 1})-[:R]->(:B)");
  ResetCoverCounts();
  RestartWith(foreign);
  EXPECT_EQ(CoverCounts()["image.file_refused"], 1u);
  EXPECT_EQ(CachedSum(), 2000);
}

TEST_F(SavedCacheTest, ANearlyFullDiskGetsTheSpaceBack) {
  EXPECT_GT(Stats().disk_bytes, 0u);
  cluster_.world().ReportFreeBytes(NodeId(0), 2 * kMinFreeBytes - 1);
  Wait(5);
  EXPECT_EQ(Stats().disk_bytes, 0u);
}

class ReplacedNodeTest : public SavedCacheTest {
 protected:
  ReplacedNodeTest() : SavedCacheTest(3), before_(File()) {
    FaultAction crash;
    crash.target.node = NodeId(2);
    cluster_.world().Apply(crash);
    Wait(5);
    v1::ClientRequest request;
    request.mutable_admin()->mutable_membership()->mutable_replace()->set_name("node3");
    request.set_timeout_ms(30'000);
    EXPECT_EQ(cluster_.Call(NodeId(0), request).response.error().message(), "");
    cluster_.world().Wipe(NodeId(2));
    Wait(30);
    EXPECT_EQ(CachedSum(), kSumOfAll);
    EXPECT_EQ(Stats().loads_total, 2u);
    Wait(5);
  }

  const std::string before_;
};

TEST_F(ReplacedNodeTest, ARestartLoadsNothing) {
  RestartWith(File());
  EXPECT_EQ(CachedSum(), kSumOfAll);
  EXPECT_EQ(Stats().loads_total, 0u);
}

TEST_F(ReplacedNodeTest, AFileFromBeforeTheReplacementIsNotUsed) {
  RestartWith(before_);
  EXPECT_EQ(CachedSum(), kSumOfAll);
  EXPECT_EQ(Stats().loads_total, 1u);
}

// Slow workers and tiny pages make the load last for several lives of a transaction.
std::string ProfileAfterSlowLoad() {
  RunOptions slow;
  slow.worker_delay_max = Duration::Milliseconds(500);
  const auto configure = [](cluster::NodeOptions* options) {
    options->read_cache_bytes = 1 << 20;
    options->txn_life_periods = 10;
    options->tuning.read_entries_max = 2;
  };
  TestCluster cluster(slow, configure, {.nodes = 1, .shards = 2});
  cluster.Query("UNWIND range(1, 2000) AS i CREATE (:A {i: i})-[:R]->(:B)");
  cluster.RunFor(Duration::Seconds(5));
  v1::ClientRequest request;
  request.mutable_query()->set_text("PROFILE MATCH (a:A)-[:R]->(:B) RETURN sum(a.i)");
  request.set_timeout_ms(600'000);
  return cluster.Call(NodeId(0), request).response.DebugString();
}

TEST(SlowLoadTest, AStatementUsesTheImageForWhichItHasWaited) {
  EXPECT_THAT(ProfileAfterSlowLoad(), testing::HasSubstr("CachedExpand"));
  SetActiveMutant("rule-R2.keeps-journals");
  EXPECT_THAT(ProfileAfterSlowLoad(), testing::HasSubstr("the shards did not give their changes"));
  SetActiveMutant("");
}

}  // namespace
}  // namespace graphdb::sim
