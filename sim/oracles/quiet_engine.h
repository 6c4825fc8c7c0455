// QuietEngine: while it exists, reads of a node's engine are not counted and meet no faults.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "sim/world/world.h"

namespace graphdb::sim {

class QuietEngine {
 public:
  QuietEngine(const World& world, NodeId node)
      : engine_(static_cast<const SimEngine&>(*world.engine(node))) {
    engine_.SetWatching(true);
  }
  ~QuietEngine() { engine_.SetWatching(false); }
  bool MayDrop(absl::string_view key) const { return engine_.MayDrop(key); }
  std::optional<Duration> IdlestSnapshot() const { return engine_.IdlestSnapshot(); }
  const env::KvReader& operator*() const { return engine_; }

 private:
  const SimEngine& engine_;
};

}  // namespace graphdb::sim
