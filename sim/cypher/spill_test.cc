// A node lets a statement spill within its memory budget and its spare disk space.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/cluster/node/node.h"
#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

TEST(SimulatedSpillTest, OnlyTheStatementFailsWhenTheDiskIsShort) {
  TestCluster cluster({}, [](cluster::NodeOptions* node) { node->memory_budget_bytes = 4u << 20; },
                      {.nodes = 1, .shards = 1});
  const auto run = [&cluster](const char* text, uint64_t spare_bytes) {
    cluster.world().ReportFreeBytes(NodeId(0), 2 * kMinFreeBytes + spare_bytes);
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_timeout_ms(600'000);
    return cluster.Call(NodeId(0), request).response;
  };
  const char* const large =
      "UNWIND range(1, 300) AS a UNWIND range(1, 300) AS b RETURN count(DISTINCT [a, b])";
  const v1::ErrorInfo over_budget = run(large, 1u << 20).error();
  EXPECT_EQ(over_budget.reason(), v1::LIMIT);
  EXPECT_THAT(over_budget.message(), testing::HasSubstr("query.spill_bytes_max"));
  EXPECT_THAT(run(large, 0).error().message(), testing::HasSubstr("query.memory_budget"));
  EXPECT_EQ(run("CREATE ()", 0).error().message(), "");
  const v1::ClientResponse answer = run(large, 1u << 30);
  ASSERT_EQ(answer.rows().rows_size(), 1) << answer.error().message();
  EXPECT_EQ(answer.rows().rows(0).values(0).int_value(), 90'000);
}

TEST(SimulatedSpillTest, AStatementHasItsOwnMemoryAndDisk) {
  const auto limit = [](cluster::NodeOptions* node) {
    node->statement_memory_bytes = 4u << 20;
    node->statement_disk_bytes = 1u << 20;
  };
  TestCluster cluster({}, limit, {.nodes = 1, .shards = 1});
  v1::ClientRequest request;
  request.mutable_query()->set_text(
      "UNWIND range(1, 300) AS a UNWIND range(1, 300) AS b RETURN count(DISTINCT [a, b])");
  request.set_timeout_ms(600'000);
  EXPECT_THAT(cluster.Call(NodeId(0), request).response.error().message(),
              testing::HasSubstr("query.statement_disk"));
  EXPECT_EQ(cluster.world().program(NodeId(0))->cluster_node()->work().spilled_total, 1u);
}

}  // namespace
}  // namespace graphdb::sim
