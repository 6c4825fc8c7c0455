// An aggregate that the shards compute over relationships sees every acknowledged write.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "sim/cypher/test_cluster.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr int kNodes = 40;

// Each write involves two shards, which apply it only after it has been acknowledged.
int StaleSums(const std::string& mutant) {
  TestCluster cluster({}, [](cluster::NodeOptions* options) { options->read_cache_bytes = 0; });
  uint32_t sequence = 0;
  const auto run = [&](uint32_t gateway, const std::string& text) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_session(1);
    request.set_sequence(++sequence);
    const v1::ClientResponse response = cluster.Call(NodeId(gateway), request).response;
    EXPECT_EQ(response.error().message(), "") << text;
    return response.rows();
  };
  run(1, absl::StrCat("UNWIND range(0, ", kNodes, ") AS i CREATE (:A {i: i})"));
  const std::string sum = "MATCH (:A)-[r:R]->() RETURN sum(r.w)";
  EXPECT_NE(run(2, "EXPLAIN " + sum).DebugString().find("OnShards"), std::string::npos);
  SetActiveMutant(mutant);
  int stale = 0;
  for (int i = 1; i <= kNodes; ++i) {
    run(1, absl::StrCat("MATCH (a:A {i: ", i, "}), (b:A {i: 0}) CREATE (a)-[:R {w: 1}]->(b)"));
    stale += run(2, sum).rows(0).values(0).int_value() == i ? 0 : 1;
  }
  SetActiveMutant("");
  return stale;
}

TEST(ShardHopTest, WaitsForWritersOfRelationships) {
  EXPECT_EQ(StaleSums(""), 0);
  EXPECT_GT(StaleSums("rule-X2.hop-waits"), 0);
}

}  // namespace
}  // namespace graphdb::sim
