// Goal: a write with a large result takes effect once (rule T7), and the limits on results and
// indexes follow the cluster version.
// Method: statements on a simulated cluster, at the newest version and held below it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/graph/schema.h"
#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

using ::testing::HasSubstr;

v1::ClientRequest WriteWithLargeResult() {
  v1::ClientRequest request;
  request.set_session(7);
  request.set_sequence(1);
  request.set_timeout_ms(60'000);
  request.mutable_query()->set_text("CREATE (:Written) RETURN $text");
  v1::MapEntry* const text = request.mutable_query()->mutable_parameters()->add_entries();
  text->set_key("text");
  text->mutable_value()->set_string_value(std::string(2u << 20, 'x'));
  return request;
}

int64_t CountOfWritten(TestCluster& cluster) {
  return cluster.Query("MATCH (n:Written) RETURN count(n)").rows(0).values(0).int_value();
}

TEST(LimitsTest, TheRetryOfAWriteWithALargeResultIsToldThatItHasCommitted) {
  TestCluster cluster;
  v1::ClientRequest request = WriteWithLargeResult();
  const v1::ClientResponse first = cluster.Call(NodeId(0), request).response;
  ASSERT_EQ(first.error().message(), "");
  for (const bool is_marked : {true, false}) {  // an unmarked copy is one that was delayed
    request.set_retry(is_marked);
    request.set_attempt(is_marked ? 1 : 0);
    const v1::ClientResponse again = cluster.Call(NodeId(1), request).response;
    if (is_marked) {
      EXPECT_EQ(again.error().reason(), v1::PARTIALLY_APPLIED);
      EXPECT_EQ(again.error().error_type(), "ResultNotKept");
      EXPECT_THAT(again.error().message(), HasSubstr("has been committed"));
    }
    EXPECT_EQ(CountOfWritten(cluster), 1);
  }
}

TEST(LimitsTest, AClusterBelowVersion11KeepsTheEarlierLimits) {
  TestCluster cluster({}, [](cluster::NodeOptions* options) { options->newest_version = 10; },
                      {.nodes = 1, .shards = 1});
  const v1::ErrorInfo refused = cluster.Call(NodeId(0), WriteWithLargeResult()).response.error();
  EXPECT_EQ(refused.reason(), v1::LIMIT);
  EXPECT_THAT(refused.message(), HasSubstr("txn.result_bytes_max"));
  EXPECT_EQ(CountOfWritten(cluster), 0);

  for (size_t i = 0; i < graph::kEarlyIndexesMax; ++i) {
    cluster.Query(absl::StrCat("CREATE INDEX FOR (n:L", i, ") ON (n.p)"));
  }
  v1::ClientRequest request;
  request.set_timeout_ms(60'000);
  request.mutable_query()->set_text("CREATE INDEX FOR (n:Last) ON (n.p)");
  EXPECT_THAT(cluster.Call(NodeId(0), request).response.error().message(),
              HasSubstr("schema.indexes_max (256)"));
}

}  // namespace
}  // namespace graphdb::sim
