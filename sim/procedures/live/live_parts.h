// LiveParts: everything that exists in a run of a live migration, connected.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "sim/deployment/deployment.h"
#include "sim/deployment/proxies.h"
#include "sim/deployment/remote_network.h"
#include "sim/procedures/drills/reshaper.h"
#include "sim/procedures/live/feed_consumers.h"
#include "sim/procedures/live/live_clients.h"
#include "sim/procedures/live/live_history.h"
#include "sim/procedures/live/migration_watch.h"
#include "sim/procedures/live/terminals.h"
#include "sim/procedures/migration/schema_changes.h"
#include "sim/workload/application.h"

namespace graphdb::sim {

struct LiveParts {
  LiveParts(Deployment& machines, Application& workloads);

  const MigrationPlan migration;
  const LivePlan plan;
  Deployment& deployment;
  Application& application;
  Reshaper reshaper{deployment};
  RemoteNetwork network;
  LiveHistory history;
  MigrationWatch watch;
  Proxies proxies;
  LiveClients clients;
  Terminals terminals;
  SchemaChanges schema;
  FeedConsumers feed{network, watch, migration};
  std::string first_snapshot;  // of the source; empty if the operator has taken none

 private:
  ProgramFactory NodesOf(Side side);
};

}  // namespace graphdb::sim
