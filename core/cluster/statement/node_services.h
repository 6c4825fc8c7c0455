// NodeServices: what the gateways of a node share.
//
// It belongs to the node's loop. A gateway on another loop reaches its parts through env::LoopRef,
// and decides by the NodeFacts that it was last given.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/cluster/control/catalog_cache.h"
#include "core/cluster/control/context.h"
#include "core/cluster/read_cache/image_cache.h"
#include "core/cluster/statement/forwarding_links.h"
#include "core/cluster/statement/memory_queue.h"
#include "core/cluster/statement/temporary_files.h"
#include "core/cluster/statement/worker_arbiter.h"
#include "core/cypher/api/system_commands.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class KnownNames;

// Returns what runs one request's CREATE, DROP or SHOW of indexes and constraints.
using MakeSchemaCommands = std::unique_ptr<cypher::SchemaCommands> (*)(const control::Context&,
                                                                       txn::RunRequest);

// No result depends on these. Immutable.
struct NodeFacts {
  std::shared_ptr<const graph::Catalog> catalog;
  read_cache::ImageCache::Facts images;
  std::vector<bool> forwarding_targets;
  bool memory_is_awaited = false;
};

struct NodeServices {
  // The parts that need the cluster.
  struct OfCluster {
    // `own` is the manager of the gateway on the node's loop.
    OfCluster(const control::Context& cluster, txn::TransactionManager& own,
              MakeSchemaCommands make)
        : context(cluster), make_schema_commands(make), images(cluster, own, catalog) {}

    const control::Context& context;
    const MakeSchemaCommands make_schema_commands;
    control::CatalogCache catalog{context};
    read_cache::ImageCache images;
    ForwardingLinks forwarding{context};
    KnownNames* names = nullptr;  // of the gateway on the node's loop, which is attached first
  };

  NodeServices(const NodeOptions& options, env::Env& env)
      : files(options, env), arbiter(env.clock, env.workers), memory_queue(env) {}

  // Requires `cluster`.
  NodeFacts Facts() {
    GRAPHDB_CHECK(cluster.has_value());
    return {cluster->catalog.Shared(), cluster->images.facts(), cluster->forwarding.targets(),
            memory_queue.size() > 0};
  }

  TemporaryFiles files;
  WorkerArbiter arbiter;
  MemoryQueue memory_queue;
  std::optional<OfCluster> cluster;
};

}  // namespace graphdb::cluster::statement
