#include "core/cluster/live/stream_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::live {
namespace {

absl::Status RoleChangedError() {
  return absl::AbortedError("a side of the migration does not have the expected role");
}

}  // namespace

SideResult CallPrimary(StreamEnds ends, v1::SideRequest request) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      v1::SideReply reply, co_await ends.link->Call(ends.source, ends.primary, std::move(request)));
  if (reply.refused()) co_return RoleChangedError();
  if (!reply.log_lost().empty() && !GRAPHDB_MUTANT("rule-M4.lost-log-stops")) {
    co_return absl::OutOfRangeError(absl::StrCat(
        "the primary no longer has changes that the follower needs: ", reply.log_lost()));
  }
  if (!reply.log_lost().empty()) *reply.mutable_read_to() = reply.end();
  co_return reply;
}

SideResult CallFollower(StreamEnds ends, v1::SideRequest request) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      v1::SideReply reply,
      co_await ends.link->Call(ends.source, ends.follower, std::move(request)));
  if (reply.refused()) co_return RoleChangedError();
  co_return reply;
}

SideResult ApplyToFollower(StreamEnds ends, v1::ApplyCopy copy, bool every_shard,
                           size_t items_max) {
  copy.set_stream(ends.stream);
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply,
                              co_await ends.link->Apply(ends.source, ends.follower, std::move(copy),
                                                        every_shard, items_max));
  if (reply.refused()) co_return RoleChangedError();
  co_return reply;
}

v1::ApplyCopy TakeCopies(v1::SideReply* read) {
  v1::ApplyCopy copy;
  copy.set_versions(std::move(*read->mutable_versions()));
  *copy.mutable_retries() = std::move(*read->mutable_retries());
  return copy;
}

PendingReply Begin(SideResult call) {
  PendingReply pending;
  Spawn(std::move(call), [pending](absl::StatusOr<v1::SideReply> reply) mutable {
    pending.Resolve(std::move(reply));
  });
  return pending;
}

}  // namespace graphdb::cluster::live
