// CauseWatch: an oracle that demands a cause for each failure. Clients retry and supervisors
// restart, so a mistake that only makes a request or a node fail is otherwise hidden.
//
// What it does not see: a needless failure after a fault has happened in the run, a needless
// timeout, and a request that fails during a migration, where the other database may be the cause.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "sim/check/history.h"
#include "sim/env/buggify.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class CauseWatch {
 public:
  // Both outlive it.
  CauseWatch(World& world, const Buggify& buggify) : world_(world), buggify_(buggify) {}

  // After each event.
  MaybeViolation Look();

 private:
  struct NeedlessStop {
    NodeId node;
    Duration at;
    Violation violation;
  };

  MaybeViolation Judge(const Incidents::Stop& stop) const;
  MaybeViolation Judge(const Incidents::FailedCall& call) const;
  bool Damaged() const;
  bool Disturbed() const;

  World& world_;
  const Buggify& buggify_;
  std::optional<NeedlessStop> stopped_;  // the latest
};

}  // namespace graphdb::sim
