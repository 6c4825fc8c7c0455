#include "core/cluster/live/route.h"

#include "absl/strings/escaping.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

v1::MigrationRoute OwnRole(const admin::Context& context) {
  v1::MigrationRoute route;
  route.set_cluster_id(absl::BytesToHexString(context.identity.cluster_id));
  if (context.host.Meta().cluster_version() < shard::kMigrationClusterVersion) return route;
  v1::LiveRole newest;
  bool all_serve = true;
  for (uint16_t number = 0; number < context.options.num_shards; ++number) {
    const auto state = shard::GetRecord<v1::ShardStateRecord>(context.env.kv, "shard state",
                                                              shard::StateKey(ShardId(number)));
    v1::LiveRole announced;
    const std::string* const bytes = context.host.AnnouncedRole(ShardId(number));
    const bool elsewhere = bytes != nullptr && announced.ParseFromString(*bytes);
    if (!elsewhere && (!state.ok() || !state->has_value())) continue;
    const v1::LiveRole& role = elsewhere ? announced : (*state)->live().role();
    all_serve = all_serve && shard::ServesClients(role.mode());
    if (role.epoch() > newest.epoch()) newest = role;
  }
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

v1::MigrationRoute OwnRoute(const admin::Context& context) {
  v1::MigrationRoute route = OwnRole(context);
  v1::LiveState state;
  if (!state.ParseFromString(context.host.Meta().live().state())) return route;
  // A cluster that has completed its own migration may be the source of another.
  const bool is_source =
      route.role() != v1::MigrationRoute::NONE && route.migration_id() != state.migration_id();
  if (state.migration_id().empty() || is_source) return route;
  route.set_migration_id(state.migration_id());
  route.set_source_cluster(state.source_cluster());
  route.set_phase(state.phase());
  route.set_cluster_is_primary(state.cluster_is_primary());
  route.set_read_percent(state.paused() ? 0 : state.read_percent());
  route.set_epoch(state.epoch());
  return route;
}

}  // namespace graphdb::cluster::live
