// LiveParts: everything that exists in a run of a live migration, connected.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "sim/migrate/live/live_clients.h"
#include "sim/migrate/live/live_history.h"
#include "sim/migrate/live/migration_watch.h"
#include "sim/migrate/live/proxies.h"
#include "sim/migrate/live/remote_network.h"
#include "sim/migrate/live/sides.h"
#include "sim/migrate/live/terminals.h"
#include "sim/migrate/schema_changes.h"

namespace graphdb::sim {

struct LiveParts {
  // Both options hold the plan.
  LiveParts(const RunOptions& source, const RunOptions& cluster, RunTrace trace);

  const MigrationPlan migration;
  const LivePlan plan;
  Sides sides;
  RemoteNetwork network;
  LiveHistory history;
  MigrationWatch watch;
  Proxies proxies;
  LiveClients clients;
  Terminals terminals;
  SchemaChanges schema;
  std::string first_snapshot;  // of the source; empty if the operator has taken none

 private:
  ProgramFactory NodesOf(Side side);
};

}  // namespace graphdb::sim
