// FeedFollower: has the follower of a stream continue the primary's change feed, and knows which
// cursors a switch would end (rule B7).
//
// The follower logs what it applies, under the history that the primary's cursors name. Versions
// keep their commit timestamps and each switch raises the new primary's oracle, so the commits of
// both sides form one sequence. Forwarding old cursors to the former primary would fail once that
// side is switched off.
//
// Invariants:
//   1. Once the primary has given out a cursor, no pull is applied before the follower has been
//      asked to log it.
//   2. It makes no call while the primary keeps no changes for the feed.
//
// Errors are those of stream_calls.h. One step runs at a time. Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/cluster/live/stream_calls.h"

namespace graphdb::cluster::live {

// The feed of one side, as the driver has last seen it.
struct FeedView {
  std::optional<v1::SideState> state;  // of all shards
  v1::SideFeed feed;
};

// The cursors that end if the follower becomes the primary. Unset if there are none.
std::optional<v1::FeedLoss> FeedLossOf(const FeedView& primary, const FeedView& follower,
                                       Side new_primary);

class FeedFollower {
 public:
  FeedFollower(const Context& context, const StreamEnds& ends) : context_(context), ends_(ends) {}

  // Precedes each pull or fence.
  void BeforePull();
  // Follows it, before its versions are applied. `through` is that of the stream's progress.
  Task<absl::Status> AfterPull(const v1::SideReply& pulled, uint64_t through);
  // `state` is that of all the follower's shards.
  void NoteFollower(const v1::SideState& state) { follower_.state = state; }

  std::optional<v1::FeedLoss> Loss() const {
    return FeedLossOf(primary_, follower_, ends_.follower);
  }

 private:
  // Whether the follower continues the primary's present feed, as far as is known.
  bool IsFollowed() const;
  Task<absl::Status> PassOn(uint64_t through);

  const Context& context_;
  const StreamEnds& ends_;
  FeedView primary_;
  FeedView follower_;
  bool follower_was_current_ = false;  // it had cluster version 10 before the last pull
  uint64_t earlier_below_ = 0;         // as in FollowFeed
  Instant passed_at_;
};

}  // namespace graphdb::cluster::live
