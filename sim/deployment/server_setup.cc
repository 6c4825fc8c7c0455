#include "sim/deployment/server_setup.h"

namespace graphdb::sim {

Deployment::Setup ServerSetup(Side side, RunOptions options, RemoteNetwork* network,
                              int64_t clock_unix_ms, const ConfigEdit& edit) {
  const cluster::NodeOptions server;
  NodeKnobs& knobs = options.knobs;
  knobs.log_segment_bytes = server.log_segment_bytes;
  knobs.log_bytes_max = server.log_bytes_max;
  knobs.log_entries_kept = server.log_entries_kept;
  knobs.append_entries_max = server.max_append_entries;
  knobs.adjacency_cache_lists = server.adjacency_cache_lists;
  knobs.read_cache_bytes = server.read_cache_bytes;
  // The oracle `transactions` takes these limits from the knobs.
  knobs.write_keys_max = server.tuning.write_keys_max;
  knobs.write_bytes_max = server.tuning.write_bytes_max;
  knobs.read_keys_max = server.tuning.read_keys_max;
  knobs.read_ranges_max = server.tuning.read_ranges_max;
  knobs.commit_bytes_max = server.tuning.commit_bytes_max;
  knobs.piece_keys = server.tuning.piece_keys;
  const ProgramFactory nodes = EditedClusterProgramFactory([=](cluster::NodeOptions* node) {
    for (uint32_t n = 0; n < node->peers.size(); ++n) {
      node->peers[n].name = ActorName(Host::Node(side, n).actor());
      node->peers[n].client_address = Host::Node(side, n).address();
    }
    node->tuning = server.tuning;
    node->node_cache_bytes = server.node_cache_bytes;
    if (edit) edit(node);
  });
  return {options, [=](const ProgramOptions& program, env::Env& env) {
            env.remote = &network->RemoteOf(Host::Node(side, program.self.value()));
            const int64_t now = clock_unix_ms + network->deployment().now().milliseconds();
            static_cast<SimClock&>(env.clock).StepWall(now - env.clock.WallUnixMilliseconds());
            return nodes(program, env);
          }};
}

}  // namespace graphdb::sim
