#include "core/cluster/admin/history.h"

#include <set>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/holds.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::admin {

Task<absl::StatusOr<graph::History>> BeginHistory(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  graph::History next;
  next.parent = HistoryOf(meta).id;
  GRAPHDB_CO_ASSIGN_OR_RETURN(next.forked_at, co_await context.router.GetTimestamp());
  GRAPHDB_CHECK_SIM(next.forked_at > HistoryOf(meta).forked_at)
      << "the new history would begin before its parent";
  if (!shard::FeaturesOf(meta).histories) co_return next;
  Random random = context.env.random.Stream("cluster.history", next.forked_at.value());
  const uint64_t high = random.Next();
  v1::MetaRequest request;
  v1::History* const history = request.mutable_begin_history()->mutable_history();
  history->set_id(absl::StrFormat("%016x%016x", high, random.Next()));
  history->set_parent(next.parent);
  history->set_forked_at(next.forked_at.value());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaResponse response,
                              co_await context.router.AskMeta(std::move(request)));
  // If another request has won, its history serves as well: it began after `meta` was read.
  co_return HistoryOf(response.state());
}

Task<absl::Status> ReleaseHoldsBefore(const control::Context& context, Timestamp fork) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  std::set<std::string> ids;
  for (const v1::ShardControlReply& reply : replies) {
    for (const v1::ShardHold& hold : reply.holds()) {
      if (hold.keeps_changes() && hold.taken_at() < fork.value()) ids.insert(hold.id());
    }
  }
  for (const std::string& id : ids) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await ReleaseHold(context, id)).status());
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::admin
