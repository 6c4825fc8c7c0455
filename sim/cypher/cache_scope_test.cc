// The read cache of a large graph loads only what statements name (ADR 0086).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/cluster/node/node.h"
#include "sim/cypher/test_cluster.h"
#include "sim/scenario/run_thresholds.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kRows = 1000;
constexpr int64_t kSumOfRows = kRows * (kRows + 1) / 2;

class CacheScopeTest : public testing::Test {
 protected:
  CacheScopeTest() {
    knobs_.thresholds["image-whole-load"] = 1;
    thresholds_.Activate();
    cluster_.Query(
        "WITH reduce(s = '', k IN range(1, 100) | s + 'text ') AS text UNWIND range(1, 1000) AS i "
        "CREATE (a:A {i: i, j: 2 * i, text: text + i})"
        "-[:R {w: i}]->(b:B), (a)-[:S {w: 3 * i}]->(b)");
    Wait();
  }

  static void Configure(cluster::NodeOptions* options) { options->read_cache_bytes = 4 << 20; }
  int64_t Cached(const std::string& text) {
    const v1::QueryRows rows = cluster_.Query("PROFILE " + text);
    EXPECT_THAT(rows.DebugString(), testing::HasSubstr("Cached")) << text;
    return rows.rows(0).values(0).int_value();
  }
  void Wait() { cluster_.RunFor(Duration::Seconds(5)); }
  cluster::ReadCacheStats Stats() {
    return cluster_.world().program(NodeId(0))->cluster_node()->work().read_cache;
  }

  NodeKnobs knobs_;
  RunThresholds thresholds_{knobs_};
  TestCluster cluster_{{}, Configure, {.nodes = 1, .shards = 2}};
};

TEST_F(CacheScopeTest, TheSecondLoadTakesAllOtherProperties) {
  EXPECT_EQ(Cached("MATCH (a:A) RETURN sum(a.i)"), kSumOfRows);
  const uint64_t one_column = Stats().bytes;
  cluster_.Query("MATCH (a:A {i: 1}) SET a.j = 0");
  EXPECT_EQ(Cached("MATCH (a:A) RETURN sum(a.j)"), 2 * kSumOfRows - 2);
  EXPECT_GT(Stats().bytes, one_column + 500 * kRows);
  const uint64_t waits = Stats().waits_total;
  EXPECT_EQ(Cached("MATCH (a:A) RETURN count(DISTINCT a.text)"), kRows);
  EXPECT_EQ(Stats().waits_total, waits);
}

TEST_F(CacheScopeTest, FurtherTypesAndTheirPropertiesAreAdded) {
  EXPECT_EQ(Cached("MATCH (a:A)-[:R]->(:B) RETURN sum(a.i)"), kSumOfRows);
  EXPECT_EQ(Cached("MATCH (a:A)-->(:B) RETURN sum(a.i)"), 2 * kSumOfRows);
  EXPECT_EQ(Cached("MATCH (:A)-[r:S]->(:B) RETURN sum(r.w)"), 3 * kSumOfRows);
  EXPECT_EQ(Cached("MATCH (:A)-[r:R]->(:B) RETURN sum(r.w)"), kSumOfRows);
}

TEST_F(CacheScopeTest, ARestartReadsEachPartOfTheFileAtItsFirstUse) {
  EXPECT_EQ(Cached("MATCH (a:A)-[r]->(:B) RETURN sum(a.i + a.j + r.w + 0 * size(a.text))"),
            10 * kSumOfRows);
  Wait();
  const uint64_t whole = Stats().bytes;
  cluster_.Query("MATCH (a:A {i: 1})-[r:S]->() SET a.j = 0 DELETE r");
  Wait();
  cluster_.world().CopyFolders(NodeId(0));
  Wait();
  EXPECT_GT(Stats().bytes, 0u);
  EXPECT_EQ(Cached("MATCH (a:A) RETURN sum(a.j)"), 2 * kSumOfRows - 2);
  EXPECT_LT(Stats().bytes, whole / 2);
  EXPECT_EQ(Cached("MATCH (:A)-[r:S]->(:B) RETURN sum(r.w)"), 3 * kSumOfRows - 3);
  EXPECT_EQ(Stats().loads_total, 0u);
}

}  // namespace
}  // namespace graphdb::sim
