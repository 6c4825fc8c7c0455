// Goal: the reports of all nodes become the outages that really happened.
#include "prod/cli/commands/outages.h"

#include "gtest/gtest.h"

namespace graphdb::cli {
namespace {

TEST(OutagesTest, ANodeThatWasCutOffDoesNotAccuseTheOthers) {
  v1::ClusterStatus status;
  const auto report = [&status](const char* observer, const char* node, int64_t began,
                                int64_t ended) {
    v1::NodeStatus& from = *status.add_nodes();
    from.set_name(observer);
    v1::Outage& outage = *from.add_outages();
    outage.set_node(node);
    outage.set_began_unix_ms(began);
    outage.set_ended_unix_ms(ended);
  };
  report("a", "b", 50, 0);
  report("a", "c", 10, 20);
  report("b", "c", 11, 22);
  report("c", "a", 10, 21);
  report("c", "b", 10, 21);
  const std::vector<MergedOutage> outages = MergeOutages(status);
  ASSERT_EQ(outages.size(), 2U);
  EXPECT_EQ(outages[0].node, "c");
  EXPECT_EQ(outages[0].began_unix_ms, 10);
  EXPECT_EQ(outages[0].ended_unix_ms, 22);
  EXPECT_EQ(outages[1].node, "b");
  EXPECT_EQ(outages[1].ended_unix_ms, kOngoing);
}

}  // namespace
}  // namespace graphdb::cli
