// ClusterProgram: the database's own node (core/cluster) in a slot of the world.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>

#include "core/cluster/node/node.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// RunOptions::founder has `bootstrap: true`; names and addresses are as in the guide. A world
// of one node is a Milestone 2 node. `snapshot_page_entries`: 0 is the default.
ProgramFactory ClusterProgramFactory(uint32_t snapshot_page_entries = 0);

// The same with a last word on each node's config: operators' mistakes.
using ConfigEdit = std::function<void(cluster::NodeOptions*)>;
ProgramFactory EditedClusterProgramFactory(ConfigEdit edit);

}  // namespace graphdb::sim
