// The calls with which a live migration passes the change feed from its primary to its follower
// (rule B7).
//
// Deterministic thread only.
#pragma once

#include "core/cluster/live/side.h"

namespace graphdb::cluster::live {

// Sets `cluster_version` and `feed_holds`.
void DescribeFeedHolds(const control::ControlReplies& replies, v1::SideState* state);

SideResult ReadFeed(const control::Context& context);
SideResult FollowFeed(const control::Context& context, v1::FollowFeed follow);

}  // namespace graphdb::cluster::live
