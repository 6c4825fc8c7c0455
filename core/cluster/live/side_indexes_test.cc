// Goal: the sides of a migration switch only when the follower has the primary's indexes.
#include "core/cluster/live/side_indexes.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/graph/schema_proto.h"

namespace graphdb::cluster::live {
namespace {

TEST(LiveIndexesTest, ASwitchNeedsThePrimarysRevisionOnEveryShard) {
  v1::SideState primary;
  v1::SideState follower;
  EXPECT_TRUE(HasIndexesOf(primary, follower)) << "neither program has indexes";
  const std::vector<graph::IndexDefinition> indexes = {{"i", "L", {"p"}, false}};
  *primary.mutable_indexes() = graph::ToProto(indexes);
  primary.set_indexes_revision(5);
  EXPECT_FALSE(HasIndexesOf(primary, follower));
  *follower.mutable_indexes() = primary.indexes();
  follower.mutable_role()->set_stream(2);
  follower.mutable_indexes_origin()->set_stream(2);
  follower.mutable_indexes_origin()->set_revision(5);
  EXPECT_FALSE(HasIndexesOf(primary, follower));
  follower.set_indexes_uniform(true);
  EXPECT_TRUE(HasIndexesOf(primary, follower));
  primary.set_indexes_revision(7);
  EXPECT_FALSE(HasIndexesOf(primary, follower)) << "revision 6 may still be under way";
}

}  // namespace
}  // namespace graphdb::cluster::live
