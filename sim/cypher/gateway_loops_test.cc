// Goal: what a statement on a gateway loop has done on the node's loop follows the statement (rule
// W5). Method: a simulated node, and the steps of explicit transactions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/cluster/node/node.h"
#include "sim/cypher/test_cluster.h"
#include "sim/scenario/run_thresholds.h"

namespace graphdb::sim {
namespace {

class GatewayLoopsTest : public testing::Test {
 protected:
  static RunOptions Options() {
    RunOptions options;
    options.knobs.gateway_loops = 2;
    options.knobs.count_step_entries = 1;  // so that a build takes long
    return options;
  }

  v1::ClientResponse InTransaction(const std::string& text, uint32_t timeout_ms) {
    cluster_.RunFor(Duration::Seconds(1));  // The loops learn the schema.
    v1::ClientRequest request;
    request.mutable_begin();
    const std::string id = cluster_.Call(NodeId(0), request).response.transaction_id();
    request.mutable_transaction()->set_id(id);
    EXPECT_NE(cluster::Node::LoopOf(request.transaction()), env::kNodeLoop);
    request.mutable_query()->set_text(text);
    request.set_timeout_ms(timeout_ms);
    return cluster_.Call(NodeId(0), request).response;
  }

  TestCluster cluster_{Options(), [](cluster::NodeOptions*) {}, {.nodes = 1, .shards = 1}};
};

TEST_F(GatewayLoopsTest, AStoppedStatementNoLongerWaitsForItsIndex) {
  NodeKnobs slow_build;
  slow_build.thresholds["build-pause-steps"] = 1;
  RunThresholds thresholds(slow_build);
  thresholds.Activate();
  for (int i = 0; i < 4; ++i) cluster_.Query("UNWIND range(1, 10000) AS i CREATE (:A {a: i})");
  const v1::ErrorInfo error = InTransaction("CREATE INDEX i FOR (n:A) ON (n.a)", 300).error();
  EXPECT_EQ(error.reason(), v1::OUTCOME_UNKNOWN);
  EXPECT_THAT(error.message(), testing::HasSubstr("the statement timed out after 300 ms, but "));
  cluster_.RunFor(Duration::Milliseconds(500));
  EXPECT_EQ(cluster_.world().program(NodeId(0))->Server().work.running, 0u);
  EXPECT_EQ(cluster_.Query("SHOW INDEXES WHERE state = 'POPULATING'").rows_size(), 1);
}

TEST_F(GatewayLoopsTest, AStepSeesAnIndexThatWasCreatedJustBefore) {
  cluster_.Query("CREATE (:A {a: 'word'})");
  cluster_.RunFor(Duration::Seconds(1));
  v1::ClientRequest request;
  request.mutable_begin()->set_read_only(true);
  const std::string id = cluster_.Call(NodeId(0), request).response.transaction_id();
  cluster_.Query("CREATE INDEX i FOR (n:A) ON (n.a)");
  request.mutable_transaction()->set_id(id);
  request.mutable_query()->set_text("EXPLAIN MATCH (n:A {a: 'word'}) RETURN n");
  EXPECT_THAT(cluster_.Call(NodeId(0), request).response.DebugString(),
              testing::HasSubstr("IndexSeek"));
}

TEST_F(GatewayLoopsTest, ALongTransactionIsKeptAlive) {
  v1::ClientRequest request;
  request.mutable_begin();
  const std::string id = cluster_.Call(NodeId(0), request).response.transaction_id();
  request.mutable_transaction()->set_id(id);
  EXPECT_NE(cluster::Node::LoopOf(request.transaction()), env::kNodeLoop);
  request.mutable_query()->set_text("CREATE (:Late)");
  ASSERT_FALSE(cluster_.Call(NodeId(0), request).response.has_error());
  for (int i = 0; i < 24; ++i) {
    cluster_.Query("CREATE ()");
    cluster_.RunFor(Duration::Seconds(5));
  }
  request.mutable_query()->set_text("MATCH (n) RETURN count(n)");
  const v1::ClientResponse counted = cluster_.Call(NodeId(0), request).response;
  ASSERT_FALSE(counted.has_error()) << counted.error().message();
  EXPECT_EQ(counted.rows().rows(0).values(0).int_value(), 1) << "it still has its snapshot";
}

TEST_F(GatewayLoopsTest, AnIdOfNoLoopNamesNoTransaction) {
  for (const char last : {'\x80', '\x81', '\x83', '\xff'}) {
    v1::ClientRequest request;
    request.mutable_transaction()->set_id(std::string("id") + last);
    request.mutable_query()->set_text("RETURN 1");
    EXPECT_THAT(cluster_.Call(NodeId(0), request).response.error().message(),
                testing::HasSubstr("is not open on this node"));
  }
}

}  // namespace
}  // namespace graphdb::sim
