#include "sim/procedures/live/trials/scripted_sides.h"

#include <utility>

namespace graphdb::sim::jobs {

v1::LiveRole RoleOf(v1::LiveMode mode, uint64_t epoch, const std::string& migration_id) {
  v1::LiveRole role;
  role.set_migration_id(migration_id);
  role.set_mode(mode);
  role.set_epoch(epoch);
  if (mode != v1::LIVE_NONE) role.set_stream(kStreamId);
  return role;
}

void AddMigrationHold(v1::ShardControlReply* shard) {
  v1::ShardHold& hold = *shard->add_holds();
  hold.set_id("stream");
  hold.set_kind(v1::HOLD_MIGRATION);
  hold.set_keeps_changes(true);
}

v1::SchemaIndex OnlineIndex(const std::string& name, bool unique) {
  v1::SchemaIndex index;
  index.set_phase(v1::INDEX_ONLINE);
  index.mutable_definition()->set_name(name);
  index.mutable_definition()->set_label(name);
  index.mutable_definition()->add_properties("p");
  index.mutable_definition()->set_unique(unique);
  return index;
}

ScriptedSides::ScriptedSides(Random& rng)
    : loop(rng.Next()),
      cluster(loop, 0, static_cast<uint16_t>(rng.Between(2, 3))),
      source(loop, 1, static_cast<uint16_t>(rng.Between(2, 3))) {
  cluster.LinkTo(source);
}

void ScriptedSides::BeginStream(bool cluster_is_primary) {
  state.set_migration_id(kMigrationId);
  state.set_phase(v1::MIGRATION_STREAMING);
  state.set_cluster_is_primary(cluster_is_primary);
  state.set_switches(cluster_is_primary ? 1 : 0);
  state.set_epoch(kStreamId);
  state.set_source("old:1");
  state.set_source_cluster(source.cluster_id());
  state.mutable_stream()->set_id(kStreamId);
  state.mutable_stream()->set_base(kStreamThrough);
  v1::LiveProgress& progress = *state.mutable_stream()->mutable_progress();
  progress.set_through(kStreamThrough);
  progress.set_copy_done(true);
  progress.set_retries_done(true);
  StoreState();
  primary().SetRole(RoleOf(v1::LIVE_PRIMARY));
  follower().SetRole(RoleOf(v1::LIVE_FOLLOWER));
  for (ScriptedNode* const side : {&cluster, &source}) {
    for (v1::ShardControlReply& shard : side->shards) {
      AddMigrationHold(&shard);
      shard.mutable_live()->mutable_digest()->set_complete(true);
      if (side == &follower()) shard.mutable_live()->set_through(kStreamThrough);
    }
  }
}

cluster::live::StreamEnds ScriptedSides::Ends() {
  return {&link, cluster::live::SourceOf(state), kStreamId, cluster::live::PrimaryOf(state),
          cluster::live::FollowerOf(state)};
}

void ScriptedSides::StoreState() {
  v1::LiveCell& cell = *cluster.meta.mutable_live();
  cell.set_revision(cell.revision() + 1);
  cell.set_state(state.SerializeAsString());
}

v1::LiveState ScriptedSides::StoredState() const {
  v1::LiveState stored;
  GRAPHDB_CHECK(stored.ParseFromString(cluster.meta.live().state()));
  return stored;
}

void ScriptedSides::DowngradeSource(std::function<bool(const v1::SideRequest&)> lacks) {
  cluster.on_call = [lacks = std::move(lacks), serve = cluster.on_call](
                        const std::string& address, const v1::ClientRequest& request,
                        const ScriptedNode::CallReply& reply) {
    v1::SideRequest call;
    GRAPHDB_CHECK(call.ParseFromString(request.admin().migration_link()));
    if (!lacks(call)) return serve(address, request, reply);
    reply(cluster::ErrorResponse(absl::StatusCode::kInvalidArgument, v1::SEMANTIC, "unknown call"));
  };
}

}  // namespace graphdb::sim::jobs
