// The calls that the parts of a stream make to its two sides. They take their arguments by value,
// so a call may outlive its stream.
//
// Errors: kOutOfRange if the primary has dropped what the follower needs, and kAborted if a side
// has another role. Any other error is transient.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/cluster/live/link.h"

namespace graphdb::cluster::live {

struct StreamEnds {
  Link* link = nullptr;
  SourceName source;
  uint64_t stream = 0;
  Side primary = Side::kSource;
  Side follower = Side::kCluster;
};

SideResult CallPrimary(StreamEnds ends, v1::SideRequest request);
SideResult CallFollower(StreamEnds ends, v1::SideRequest request);
SideResult ApplyToFollower(StreamEnds ends, v1::ApplyCopy copy, bool every_shard,
                           size_t items_max = SIZE_MAX);

inline bool HasCopies(const v1::SideReply& read) {
  return !read.versions().empty() || !read.retries().empty();
}
// Moves the versions and retry records out of `read`.
v1::ApplyCopy TakeCopies(v1::SideReply* read);

// Runs a call while the caller goes on.
using PendingReply = Completion<absl::StatusOr<v1::SideReply>>;
PendingReply Begin(SideResult call);

}  // namespace graphdb::cluster::live
