// Goal: a switch warns of exactly the cursors that the primary accepts and the follower does not.
// Method: views of the two sides, as the driver would have them.
#include "core/cluster/live/feed_follower.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::cluster::live {
namespace {

FeedView WithoutFeed(uint32_t cluster_version) {
  FeedView view;
  view.state.emplace().set_cluster_version(cluster_version);
  return view;
}

FeedView WithFeedFrom(uint64_t begin, uint64_t changes_above = 0) {
  FeedView view;
  v1::SideState& state = view.state.emplace();
  state.set_cluster_version(10);
  v1::FeedHold& hold = *state.add_feed_holds();
  hold.set_id("hold");
  hold.set_changes_above(changes_above);
  hold.set_everywhere(true);
  view.feed.set_hold_id("hold");
  view.feed.set_cursor_history("history");
  view.feed.set_begin(begin);
  return view;
}

v1::FeedLoss LossAtCutover(const FeedView& source, const FeedView& cluster) {
  return FeedLossOf(source, cluster, Side::kCluster).value_or(v1::FeedLoss());
}

TEST(FeedLossTest, NothingIsLostWithoutAFeedOrWithAllOfIt) {
  EXPECT_EQ(LossAtCutover(WithoutFeed(10), WithoutFeed(10)).warning(), "");
  EXPECT_EQ(LossAtCutover(WithFeedFrom(5), WithFeedFrom(5)).warning(), "");
  EXPECT_EQ(LossAtCutover(WithFeedFrom(5, 40), WithFeedFrom(30)).warning(), "");
}

TEST(FeedLossTest, NamesTheOldestCursorThatContinues) {
  const v1::FeedLoss loss = LossAtCutover(WithFeedFrom(5), WithFeedFrom(6));
  EXPECT_EQ(loss.continues_from(), 6U);
  EXPECT_THAT(loss.warning(), ::testing::HasSubstr("on the cluster from timestamp 6 (1970-"));
  EXPECT_EQ(LossAtCutover(WithFeedFrom(5), WithFeedFrom(5, 40)).continues_from(), 40U);
}

TEST(FeedLossTest, SaysWhyTheFeedEnds) {
  EXPECT_THAT(LossAtCutover(WithoutFeed(0), WithoutFeed(10)).warning(),
              ::testing::HasSubstr("ends at the cutover, because the source runs an older"));
  FeedView held = WithoutFeed(9);
  held.feed.set_obstacle("is held");
  EXPECT_THAT(LossAtCutover(WithFeedFrom(5), held).warning(),
              ::testing::HasSubstr("because the cluster is held"));
  FeedView other = WithFeedFrom(5);
  other.feed.set_cursor_history("another");
  EXPECT_THAT(LossAtCutover(WithFeedFrom(5), other).warning(), ::testing::HasSubstr("feed ends"));
}

}  // namespace
}  // namespace graphdb::cluster::live
