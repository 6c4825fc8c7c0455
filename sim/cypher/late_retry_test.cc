// Goal: a retry of a schema statement does not run again after later changes have displaced its
// record (rule X6). Method: a simulated node, and an index that is created again after its drop.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

TEST(LateRetryTest, ADropDoesNotRunAgain) {
  TestCluster cluster({}, [](cluster::NodeOptions*) {}, {.nodes = 1, .shards = 1});
  const auto drop = [&cluster](uint64_t session, uint64_t issued, uint32_t attempt) {
    v1::ClientRequest request;
    request.mutable_query()->set_text("DROP INDEX i");
    request.set_session(session);
    request.set_sequence(1);
    request.set_issued_unix_s(issued);
    request.set_retry(attempt > 0);
    request.set_attempt(attempt);
    return cluster.Call(NodeId(0), request).response.error();
  };
  const std::string create = "CREATE INDEX i FOR (n:A) ON (n.a)";
  cluster.Query(create);
  EXPECT_EQ(drop(7, 1'000, 0).code(), 0);
  for (int change = 0; change < 32; ++change) {
    cluster.Query(create);
    cluster.Query("DROP INDEX i");
  }
  cluster.Query(create);
  EXPECT_EQ(drop(7, 1'000, 1).reason(), v1::OUTCOME_UNKNOWN);
  EXPECT_EQ(drop(7, 0, 12'000).reason(), v1::OUTCOME_UNKNOWN) << "an older CLI, after a minute";
  const std::string show = "SHOW INDEXES WHERE name = 'i'";
  EXPECT_EQ(cluster.Query(show).rows_size(), 1);
  EXPECT_EQ(drop(8, 1'001, 1).code(), 0) << "a later request whose first attempt was lost";
  EXPECT_EQ(cluster.Query(show).rows_size(), 0);
}

}  // namespace
}  // namespace graphdb::sim
