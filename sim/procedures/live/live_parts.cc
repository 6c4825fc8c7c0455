#include "sim/procedures/live/live_parts.h"

#include <utility>

#include "sim/procedures/live/live_schema.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kCutShortPercent = 5;

cluster::LiveOptions LiveOptionsOf(const LivePlan& plan) {
  cluster::LiveOptions live;
  live.page_keys = plan.page_keys;
  live.digest_keys = plan.digest_keys;
  live.retry_records = plan.retry_records;
  live.pull_bytes = plan.pull_bytes;
  live.pull_period = Duration::Milliseconds(plan.pull_ms);
  live.checkpoint_period = Duration::Milliseconds(plan.checkpoint_ms);
  live.read_wait = Duration::Milliseconds(plan.read_wait_ms);
  live.switch_max = Duration::Milliseconds(plan.switch_ms);
  return live;
}

// The oracle begins where that of a much older or younger database would be.
void StartOracleAt(uint64_t timestamp, cluster::NodeOptions* options) {
  options->founding_state = [timestamp, read = options->founding_state](const env::KvReader& kv) {
    absl::StatusOr<cluster::FoundingState> state = read(kv);
    if (state.ok()) state->oracle_bound += timestamp;
    return state;
  };
}

}  // namespace

LiveParts::LiveParts(Deployment& machines, Application& workloads)
    : migration(*machines.outside().options().migration),
      plan(LivePlanOf(migration)),
      deployment(machines),
      application(workloads),
      network(deployment, {.lost_percent = migration.lost_percent,
                           .late_percent = plan.late_percent,
                           .broken_percent = plan.broken_percent,
                           .cut_short_percent = kCutShortPercent}),
      watch(deployment, history),
      proxies(deployment, network, plan),
      clients(deployment, network, watch, history, migration),
      terminals(deployment, network, watch, plan.ask_laggard != 0),
      schema(deployment.outside(), migration.seed, migration.schema_ms,
             SendToEitherSide(network, watch)) {
  for (const Side side : kBothSides) deployment.SetPrograms(side, NodesOf(side));
  deployment.set_primary(Side::kSource);
  if (!application.empty()) history.AllowOtherClients();
  terminals.set_abandon_percent(plan.abandon_percent);
}

ProgramFactory LiveParts::NodesOf(Side side) {
  const ProgramFactory nodes =
      EditedClusterProgramFactory([this, side](cluster::NodeOptions* node) {
        for (uint32_t n = 0; n < node->peers.size(); ++n) {
          node->peers[n].name = ActorName(Host::Node(side, n).actor());
          node->peers[n].client_address = Host::Node(side, n).address();
        }
        node->snapshot_page_entries = migration.page;
        if (migration.hold_bytes != 0) node->holds.budget_bytes = migration.hold_bytes;
        if (migration.lease_ms != 0) {
          node->holds.lease = node->holds.retention = Duration::Milliseconds(migration.lease_ms);
        }
        node->live = LiveOptionsOf(plan);
        StartOracleAt(side == Side::kSource ? plan.source_oracle : plan.cluster_oracle, node);
      });
  return [this, side, nodes](const ProgramOptions& options, env::Env& env) {
    env.remote = &network.RemoteOf(Host::Node(side, options.self.value()));
    return nodes(options, env);
  };
}

}  // namespace graphdb::sim
