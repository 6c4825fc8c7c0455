// CheckStatus: what an operator is told of a cluster that is calm (`cluster status`, `raft
// stats`, `shard map`) has to be what its replicas say of themselves, and each node calls
// itself healthy again in the end.
//
// It steps the world until the answers are there. Where something changed meanwhile it asks
// again, and at last says nothing.
//
// What it does not see: what is told while things go wrong (health_oracle.h).
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// REQUIRES: every node is up and votes in every group.
MaybeViolation CheckStatus(Deployment& deployment, NodeId asked);

}  // namespace graphdb::sim
