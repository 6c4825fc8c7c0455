#include "core/cluster/feed/migration_role.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/api/client_call.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::feed {

Timestamp PrimarySince(const control::ControlReplies& shards) {
  Timestamp since;
  for (const v1::ShardControlReply& one : shards) {
    since = std::max(since, Timestamp(one.live().serves_from()));
  }
  return since;
}

std::optional<v1::ClientResponse> RedirectOf(const control::ControlReplies& shards,
                                             Timestamp begun) {
  v1::LiveRole newest;
  bool serves = begun == Timestamp() || begun >= PrimarySince(shards);
  for (const v1::ShardControlReply& one : shards) {
    serves = serves && shard::ServesClients(one.live().role().mode());
    if (one.live().role().epoch() > newest.epoch()) newest = one.live().role();
  }
  if (serves) return std::nullopt;
  const bool moved = newest.mode() == v1::LIVE_FOLLOWER ||
                     (newest.mode() == v1::LIVE_FENCED && newest.abandoned());
  v1::ClientResponse response =
      moved ? ErrorResponse(absl::StatusCode::kFailedPrecondition, v1::WRONG_STATE,
                            absl::StrCat("this database is not the primary of its live migration; "
                                         "continue from the last cursor at ",
                                         absl::StrJoin(newest.other_side(), ","),
                                         ", or through the write proxy"))
            : ErrorResponse(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                            "a live migration is switching its primary; continue from the last "
                            "cursor");
  v1::Redirect& redirect = *response.mutable_error()->mutable_redirect();
  redirect.set_kind(moved ? v1::Redirect::MOVED : v1::Redirect::PAUSED);
  redirect.set_migration_id(newest.migration_id());
  *redirect.mutable_addresses() = newest.other_side();
  return response;
}

}  // namespace graphdb::cluster::feed
