// Goal: a cluster gives a full-text index only an analyzer version that all its nodes have. Method:
// simulated clusters at the cluster version of analyzer version 2, and at the one before it.
#include <gtest/gtest.h>

#include <string>

#include "core/shard/cluster_version.h"
#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

// The analyzer version of a new index with this indexConfig, or the error.
std::string AnalyzerVersionOfNewIndex(TestCluster& cluster, const std::string& config) {
  const auto run = [&cluster](const std::string& text) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_timeout_ms(30'000);
    return cluster.Call(NodeId(0), request).response;
  };
  const v1::ClientResponse created = run(
      "CREATE FULLTEXT INDEX f FOR (n:P) ON EACH [n.t] OPTIONS {indexConfig: {" + config + "}}");
  if (!created.error().message().empty()) return created.error().message();
  const v1::ClientResponse shown = run(
      "SHOW FULLTEXT INDEXES YIELD options RETURN options.indexConfig.`fulltext.analyzer_version`");
  EXPECT_EQ(run("DROP INDEX f").error().message(), "");
  if (shown.rows().rows_size() != 1) return shown.error().message();
  return std::to_string(shown.rows().rows(0).values(0).int_value());
}

TEST(AnalyzerVersionTest, AnOlderClusterRefusesVersion2) {
  TestCluster older({},
                    [](cluster::NodeOptions* options) {
                      options->newest_version =
                          shard::VersionWith(&shard::Features::later_analyzers) - 1;
                    },
                    {.shards = 3});
  for (const char* config : {"`fulltext.analyzer_version`: 2", "`fulltext.analyzer`: 'czech'"}) {
    const std::string refusal = AnalyzerVersionOfNewIndex(older, config);
    EXPECT_NE(refusal.find("analyzer version 2 needs cluster version 10"), std::string::npos)
        << refusal;
  }
  EXPECT_EQ(AnalyzerVersionOfNewIndex(older, ""), "1");
}

TEST(AnalyzerVersionTest, ACurrentClusterChoosesVersion2) {
  TestCluster cluster;
  EXPECT_EQ(AnalyzerVersionOfNewIndex(cluster, ""), "2");
  EXPECT_EQ(AnalyzerVersionOfNewIndex(cluster, "`fulltext.analyzer_version`: 1"), "1");
}

}  // namespace
}  // namespace graphdb::sim
