// The job behind `hold list` and `hold release`, and the holds that a comparison takes.
#include "core/cluster/admin/holds.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/live/follower_reads.h"
#include "core/cluster/live/route.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::admin {
namespace {

constexpr size_t kHoldIdBytes = 32;

// Returns the holds that remain after the release, if the request is one.
Task<absl::StatusOr<v1::HoldList>> List(const control::Context& context, v1::HoldRequest request) {
  auto listed =
      request.has_release() ? ReleaseHold(context, request.release()) : ListHolds(context);
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<control::HoldView> holds, co_await std::move(listed));
  v1::HoldList list;
  for (control::HoldView& hold : holds) *list.add_holds() = std::move(hold.info);
  co_return list;
}

// Returns the live migration in which the shards have a role, or an empty id.
//
// `copied` comes from this node's replicas, which may lag behind a change of roles. The client
// would then hold a timestamp at which no shard will ever answer it.
Task<absl::StatusOr<std::string>> ConfirmRole(const control::Context& context, bool copied) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  std::string migration_id;
  for (const v1::ShardControlReply& shard : replies) {
    const v1::LiveRole& role = shard.live().role();
    if (!copied && !shard::ServesClients(role.mode())) {
      co_return absl::UnavailableError("the migration is changing its roles");
    }
    if (role.mode() != v1::LIVE_NONE) migration_id = role.migration_id();
  }
  if (GRAPHDB_MUTANT("prop-P30.leaders-name-migration")) {
    const v1::MigrationRoute own = live::OwnRoute(context);
    if (own.role() == v1::MigrationRoute::NONE) migration_id.clear();
  }
  co_return migration_id;
}

// The client renews the hold. Below cluster version 2 it gets a timestamp without a hold.
Task<absl::StatusOr<v1::HoldList>> Take(const control::Context& context, Timestamp timestamp) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const live::ReadPoint now, co_await live::Present(context));
  if (timestamp == Timestamp()) timestamp = now.ts;
  if (now.copied && timestamp > now.ts) {
    co_return absl::UnavailableError("the follower has not applied that timestamp yet");
  }
  v1::HoldList list;
  v1::HoldInfo* const info = list.add_holds();
  info->set_kind(v1::HOLD_READER);
  info->set_timestamp(timestamp.value());
  info->set_copied(now.copied);
  // The router learns the version with each timestamp, so it is ahead of a lagging meta replica.
  if (!context.router.features().migration) co_return list;
  GRAPHDB_CO_ASSIGN_OR_RETURN(*info->mutable_migration_id(),
                              co_await ConfirmRole(context, now.copied));
  const std::shared_ptr<control::Hold> hold = control::Hold::ForReader(context, now.copied);
  const absl::Status taken = co_await hold->Take(timestamp);
  hold->StopRenewing();
  if (!taken.ok()) co_return taken;
  info->set_id(hold->id());
  info->set_keeps_versions(true);
  info->set_remaining_ms(static_cast<uint64_t>(context.options.holds.lease.milliseconds()));
  co_return list;
}

Task<absl::StatusOr<v1::HoldList>> Renew(const control::Context& context, std::string id) {
  const std::shared_ptr<control::Hold> hold = control::Hold::Adopt(context, std::move(id));
  hold->StopRenewing();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await hold->Renew());
  co_return v1::HoldList();
}

Task<absl::StatusOr<v1::HoldList>> Run(const control::Context& context,
                                       const v1::HoldRequest& request) {
  if (request.has_take()) return Take(context, Timestamp(request.take()));
  if (request.has_renew()) return Renew(context, request.renew());
  return List(context, request);
}

}  // namespace

HoldViews ListHolds(const control::Context& context) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  co_return control::MergeHolds(replies);
}

HoldViews ReleaseHold(const control::Context& context, std::string id) {
  const std::shared_ptr<control::Hold> hold = control::Hold::Adopt(context, std::move(id));
  hold->StopRenewing();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies, co_await hold->Release());
  co_return control::MergeHolds(replies);
}

control::JobResult Holds(control::JobRef job) {
  const v1::HoldRequest& request = job->request.hold();
  if (request.release().size() > kHoldIdBytes || request.renew().size() > kHoldIdBytes) {
    co_return absl::InvalidArgumentError("the id of a hold has 32 hex digits");
  }
  v1::ClientResponse response;
  GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_admin()->mutable_holds(),
                              co_await Run(job->context, request));
  co_return response;
}

}  // namespace graphdb::cluster::admin
