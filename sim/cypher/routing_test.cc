// Goal: the status from which a driver's routing table is made does not wait for a node that is
// down. Method: a simulated cluster, whose clock measures the wait exactly.
#include <gtest/gtest.h>

#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {
namespace {

TEST(RoutingTest, TheStatusSkipsASilentNode) {
  TestCluster cluster;
  FaultAction pause;
  pause.kind = FaultKind::kPause;
  pause.target.node = NodeId(2);
  pause.amount = Duration::Seconds(60);
  cluster.world().Apply(pause);
  cluster.RunFor(Duration::Seconds(5));

  v1::ClientRequest request;
  request.mutable_admin()->mutable_cluster_status()->set_skip_silent(true);
  const Duration began = cluster.world().loop().now();
  const v1::ClusterStatus status =
      cluster.Call(NodeId(0), request).response.admin().cluster_status();
  EXPECT_LT((cluster.world().loop().now() - began).milliseconds(), 50);
  ASSERT_EQ(status.nodes_size(), 3);
  EXPECT_NE(status.nodes(0).health(), v1::UNREACHABLE);
  EXPECT_NE(status.nodes(1).health(), v1::UNREACHABLE);
  EXPECT_EQ(status.nodes(2).health(), v1::UNREACHABLE);
}

}  // namespace
}  // namespace graphdb::sim
