#include "core/cluster/live/route.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/live/state.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"

namespace graphdb::cluster::live {
namespace {

v1::MigrationRoute RouteOf(const control::Context& context,
                           const std::vector<v1::LiveRole>& roles) {
  v1::LiveRole newest;
  bool all_serve = true;
  for (const v1::LiveRole& role : roles) {
    all_serve = all_serve && shard::ServesClients(role.mode());
    if (role.epoch() > newest.epoch()) newest = role;
  }
  v1::MigrationRoute route;
  route.set_cluster_id(absl::BytesToHexString(context.identity.cluster_id));
  route.set_migration_id(newest.migration_id());
  *route.mutable_other_side() = newest.other_side();
  *route.mutable_other_side_bolt() = newest.other_side_bolt();
  if (all_serve) {
    if (newest.mode() == v1::LIVE_PRIMARY) route.set_role(v1::MigrationRoute::PRIMARY);
  } else if (newest.mode() == v1::LIVE_FOLLOWER ||
             (newest.mode() == v1::LIVE_FENCED && newest.abandoned())) {
    route.set_role(v1::MigrationRoute::FOLLOWER);
  } else {
    route.set_role(v1::MigrationRoute::PAUSED);
  }
  return route;
}

}  // namespace

v1::MigrationRoute OwnRole(const control::Context& context) {
  std::vector<v1::LiveRole> roles;
  if (!shard::FeaturesOf(context.host.Meta()).migration) {
    return RouteOf(context, roles);
  }
  for (uint16_t number = 0; number < context.options.num_shards; ++number) {
    const auto state = shard::GetRecord<v1::ShardStateRecord>(context.env.kv, "shard state",
                                                              shard::StateKey(ShardId(number)));
    v1::LiveRole announced;
    const std::string* const bytes = context.host.AnnouncedRole(ShardId(number));
    const bool elsewhere = bytes != nullptr && announced.ParseFromString(*bytes);
    if (!elsewhere && (!state.ok() || !state->has_value())) continue;
    roles.push_back(elsewhere ? announced : (*state)->live().role());
  }
  return RouteOf(context, roles);
}

Task<absl::StatusOr<v1::MigrationRoute>> ConfirmedRole(const control::Context& context) {
  if (v1::MigrationRoute own = OwnRole(context); own.role() == v1::MigrationRoute::NONE) {
    co_return own;
  }
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  std::vector<v1::LiveRole> roles;
  for (const v1::ShardControlReply& shard : replies) roles.push_back(shard.live().role());
  co_return RouteOf(context, roles);
}

bool IsSource(const v1::MigrationRoute& role, const v1::LiveState& state) {
  return role.role() != v1::MigrationRoute::NONE && role.migration_id() != state.migration_id() &&
         MayBeSource(state);
}

v1::MigrationRoute OwnRoute(const control::Context& context) {
  v1::MigrationRoute route = OwnRole(context);
  v1::LiveState state;
  if (!state.ParseFromString(context.host.Meta().live().state())) return route;
  if (state.migration_id().empty() || IsSource(route, state)) return route;
  route.set_migration_id(state.migration_id());
  route.set_source_cluster(state.source_cluster());
  route.set_phase(state.phase());
  route.set_cluster_is_primary(state.cluster_is_primary());
  route.set_read_percent(state.paused() ? 0 : state.read_percent());
  route.set_epoch(state.epoch());
  return route;
}

}  // namespace graphdb::cluster::live
