// ClientLoops: passes a client's request to a node as the server program does: on one of the node's
// gateway loops, if it has any. A client has several connections, so the loop is drawn.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/node/node.h"
#include "core/env/env.h"

namespace graphdb::sim {

class ClientLoops {
 public:
  // Both outlive it.
  ClientLoops(cluster::Node& node, env::Env& env)
      : node_(node), loops_(env.loops), random_(env.random.Stream("sim.client_loops", 0)) {}

  void Handle(v1::ClientRequest request, cluster::Reply reply, cluster::Backlog backlog);

 private:
  env::LoopId DrawLoop(const v1::ClientRequest& request);

  cluster::Node& node_;
  env::Loops* const loops_;
  Random random_;
};

}  // namespace graphdb::sim
