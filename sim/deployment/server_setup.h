// The nodes of `serve` and `rehearse`, which have the server's default limits instead of the small
// ones of other runs.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/remote_network.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {

// `network` is not used until a node starts. `edit` has the last word on each node's config.
// `clock_unix_ms` is the time at the start of the run.
Deployment::Setup ServerSetup(Side side, RunOptions options, RemoteNetwork* network,
                              int64_t clock_unix_ms, const ConfigEdit& edit = nullptr);

}  // namespace graphdb::sim
