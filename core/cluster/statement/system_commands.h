// Gives a statement about the server or its schema what it needs of the node's loop.
//
// It is called on the loop of the statement.
#pragma once

#include <memory>
#include <string>

#include "core/cluster/statement/attempt.h"
#include "core/cluster/statement/node_services.h"
#include "core/env/loop_ref.h"

namespace graphdb::cluster::statement {

// `statement` outlives the result.
Task<std::unique_ptr<Attempt::Commands>> CommandsFor(env::LoopRef<NodeServices::OfCluster> node,
                                                     Statement& statement,
                                                     txn::RunRequest identity);

// SHOW TRANSACTIONS and TERMINATE TRANSACTION over all nodes.
std::unique_ptr<cypher::TransactionCommands> ClusterCommands(
    env::LoopRef<NodeServices::OfCluster> node, Statement& statement);

}  // namespace graphdb::cluster::statement
