// ClaimWatch: the oracle `claims`. It compares the health of the groups, the answers of `node
// can-stop` and the readiness of the nodes with the world (rules H1, H2 and H4).
//
// A claim may be too cautious, but not too confident. The watch reads all nodes at one instant and
// sends no message, so it does not change the run. The drills check the answers that are sent.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class ClaimWatch {
 public:
  // `world` outlives it.
  explicit ClaimWatch(World& world) : world_(world) {}

  MaybeViolation Look();

 private:
  // The claims that were wrong at each look since some time. A node needs a while to notice.
  struct Doubts {
    // The replica with its durable index, and the term of its leader.
    std::map<std::tuple<NodeId, ShardId, LogIndex, Term>, Duration> current;
    std::map<NodeId, Duration> ready;
  };

  const cluster::Node* AwakeNode(NodeId id) const;
  bool IsAlone(NodeId id) const;
  MaybeViolation CheckReadiness(Doubts* doubts) const;
  MaybeViolation CheckHealth(NodeId asked, Doubts* doubts) const;
  MaybeViolation CheckCurrent(const v1::GroupHealth& shown, const ReplicaView& leader,
                              Doubts* doubts) const;

  World& world_;
  Duration next_look_;
  Doubts doubts_;
};

}  // namespace graphdb::sim
