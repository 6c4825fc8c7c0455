#include "core/cluster/live/follower_reads.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/leave.h"
#include "core/cluster/live/route.h"
#include "core/cluster/live/state.h"

namespace graphdb::cluster::live {
namespace {

constexpr Duration kImportPoll = Duration::Milliseconds(200);

// 0 during a backfill.
Task<absl::StatusOr<Timestamp>> Through(const Context& context) {
  if (const Timestamp fresh = co_await FreshTimestamp(context); fresh != Timestamp()) {
    co_return fresh;
  }
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  const std::optional<uint64_t> through = FollowedThrough(replies);
  if (!through.has_value()) co_return absl::UnavailableError("the migration is changing its roles");
  co_return Timestamp(*through);
}

}  // namespace

Task<Timestamp> FreshTimestamp(const Context& context) {
  v1::DriverRequest request;
  request.set_fresh(true);
  const absl::StatusOr<v1::DriverReply> reply =
      co_await AskDriver(context, std::move(request), context.options.live.read_wait * 2);
  co_return Timestamp(reply.ok() ? reply->fresh() : 0);
}

Task<absl::StatusOr<ReadPoint>> Present(const Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MigrationRoute role, co_await ConfirmedRole(context));
  if (role.role() != v1::MigrationRoute::FOLLOWER) {
    const absl::StatusOr<Timestamp> now = co_await context.router.GetTimestamp();
    if (!now.ok()) co_return absl::UnavailableError(now.status().message());
    co_return ReadPoint{*now, false};
  }
  StateStore store(context);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store.Refresh());
  if (store.Known().phase() == v1::MIGRATION_ABORTED && !IsSource(role, store.Known())) {
    co_return absl::FailedPreconditionError(
        "this cluster's migration was aborted, so its graph is out of date and is not served");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp through, co_await Through(context));
  if (through != Timestamp()) co_return ReadPoint{through, true};
  co_return absl::FailedPreconditionError(
      "this database is still copying the graph of its live migration; wait with "
      "`graphdb-cli migrate status --wait-synced`");
}

Task<absl::StatusOr<v1::ImportProgress>> ImportByFollowing(control::JobRef job) {
  const Context& context = job->context;
  const v1::ImportBegin& file = job->request.import().begin();
  StateStore store(context);
  for (;;) {  // ends with the backfill or with the caller's deadline
    GRAPHDB_CO_RETURN_IF_ERROR(co_await store.Refresh());
    const v1::LiveState state = store.Known();
    if (!IsActive(state) || state.cluster_is_primary() ||
        state.source_cluster() != file.source_cluster()) {
      co_return absl::FailedPreconditionError(
          "this database is part of a live migration, and imports only the files of a source that "
          "it is following; see `graphdb-cli cluster status`; nothing was changed");
    }
    if (!file.repair_to_digest().empty()) {
      co_return absl::FailedPreconditionError(
          "this cluster is following its source; use `graphdb-cli migrate verify` and "
          "`graphdb-cli migrate repair` instead of --force-consistency");
    }
    const absl::StatusOr<Timestamp> through = co_await Through(context);
    if (through.ok() && through->value() >= file.to_timestamp()) {
      v1::ImportProgress progress;
      progress.set_done(true);
      progress.set_followed(true);
      progress.set_through(through->value());
      co_return progress;
    }
    if (state.paused() || state.phase() == v1::MIGRATION_STOPPED) {
      co_return absl::FailedPreconditionError(absl::StrCat(
          "the live migration brings this data, but it is ", state.paused() ? "paused" : "stopped",
          "; see `graphdb-cli migrate status`"));
    }
    if (!(co_await job->WaitForCaller()).ok()) {
      co_return absl::UnavailableError(
          "the live migration is still copying this data; see `graphdb-cli migrate status`");
    }
    co_await context.router.Sleep(kImportPoll);
  }
}

}  // namespace graphdb::cluster::live
