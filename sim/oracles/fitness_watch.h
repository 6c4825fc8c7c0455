// FitnessWatch: compares what each node says about its fitness with the world (rule H4).
//
// A node may blame its disk, its links or freezes only if the world has lately given it a cause. It
// must call itself unfit once a stalled disk has kept entries from becoming durable for a while.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class FitnessWatch {
 public:
  // `world` outlives it.
  explicit FitnessWatch(World& world) : world_(world), nodes_(world.options().nodes) {}

  MaybeViolation Look();

 private:
  using Moment = std::optional<Duration>;

  struct Node {
    Moment paused;  // the last time, like the next four
    Moment bad_disk;
    Moment bad_link;
    Moment stood_still;
    Duration advanced;
    Moment stuck_since;
    uint64_t durable = 0;  // the sum over its replicas
  };

  bool HasBadLink(NodeId id) const;
  void NoteCauses(NodeId id, Node* node) const;
  void NoteProgress(NodeId id, Node* node) const;
  bool HasCause(const Node& node, v1::NodeFitness::Fault fault) const;

  World& world_;
  std::vector<Node> nodes_;
};

}  // namespace graphdb::sim
