// The record of the change feed's hold in the meta group. The feed changes it on a database that
// serves clients, and the driver of a live migration changes it on the follower (rules B6 and B7).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::control {

// A use of the feed is recorded at most this often within history.changes_retention.
inline constexpr uint64_t kFeedRenewalsPerRetention = 8;

// What precedes the colon in the cursors of a feed that has a hold.
inline const std::string& CursorHistory(const v1::FeedState& feed) {
  return feed.cursor_history().empty() ? feed.hold().history() : feed.cursor_history();
}

// Null unless the shard has that hold, and the hold is intact.
const v1::ShardHold* FindFeedHold(const v1::ShardControlReply& shard, const std::string& id);

// Records a hold that has just been taken, or releases it if another has been recorded first.
Task<absl::StatusOr<v1::MetaStateView>> RecordFeedHold(const Context& context,
                                                       v1::MetaStateView meta,
                                                       v1::StandingHold hold,
                                                       std::string cursor_history);
// Releases the hold of `meta`, and then removes its record.
Task<absl::StatusOr<v1::MetaStateView>> DropFeedHold(const Context& context,
                                                     v1::MetaStateView meta);
// FeedState.used_ms of a hold that has been found unused and is about to be dropped. A renewal
// cannot save it then. To release cfc64e6 and earlier ones, it means long ago.
inline constexpr uint64_t kFeedEnding = UINT64_MAX;
inline bool IsEnding(const v1::FeedState& feed) {
  return feed.has_hold() && feed.used_ms() == kFeedEnding;
}
// For how long the use of the feed that `meta` records still counts as recent. It is negative if a
// renewal is due.
Duration TimeToFeedRenewal(const Context& context, const v1::MetaStateView& meta);
// Keeps the hold from being dropped as unused, and changes the meta state only if a renewal is due.
// `meta` must come from the leader, because the clock of a stalled replica stands still.
// It drops a hold that is ending instead.
Task<absl::StatusOr<v1::MetaStateView>> RenewFeed(const Context& context, v1::MetaStateView meta);

}  // namespace graphdb::cluster::control
