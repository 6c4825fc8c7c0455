// Goal: a cluster stores only vector indexes that all its nodes can read. Method: a simulated
// cluster at the version before the one that allows several labels and properties for filters.
#include <gtest/gtest.h>

#include <string>

#include "core/shard/cluster_version.h"
#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

TEST(VectorVersionTest, AnOlderClusterRefusesSeveralLabelsAndFilterProperties) {
  TestCluster older({},
                    [](cluster::NodeOptions* options) {
                      options->newest_version =
                          shard::VersionWith(&shard::Features::wide_vector_indexes) - 1;
                    },
                    {.shards = 3});
  const auto error_of = [&older](const std::string& definition) {
    v1::ClientRequest request;
    request.mutable_query()->set_text("CREATE VECTOR INDEX FOR " + definition);
    request.set_timeout_ms(30'000);
    return std::string(older.Call(NodeId(0), request).response.error().message());
  };
  for (const char* definition : {"(n:P|Q) ON n.v", "(n:P) ON n.v WITH [n.year]"}) {
    const std::string refusal = error_of(definition);
    EXPECT_NE(refusal.find("for filters needs cluster version 11"), std::string::npos) << refusal;
  }
  EXPECT_EQ(error_of("(n:P) ON n.v"), "");
}

}  // namespace
}  // namespace graphdb::sim
