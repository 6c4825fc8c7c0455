// What a node tells its server program, or the simulator, from the state that admin jobs also see.
#include <utility>
#include <vector>

#include "core/cluster/admin/jobs.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/loops/gateways.h"
#include "core/cluster/node/node.h"

namespace graphdb::cluster {

const std::vector<PeerSpec>& Node::peers() const { return context().options.peers; }

ClientLoop& Node::client_loop(env::LoopId id) const { return gateways().client_loop(id); }

env::LoopId Node::LoopOf(const v1::TransactionRef& transaction) {
  return LoopOfTransaction(transaction);
}

void Node::CollectWork(absl::AnyInvocable<void(const WorkStats&)> done) {
  Spawn(gateways().CollectWork(), std::move(done));
}

WorkStats Node::work() const { return gateways().PeekAtWork(); }

void Node::AddTransactions(MemoryView* view) const {
  gateways().VisitAll([view](Gateway& gateway) {
    const txn::TransactionManager::Usage usage = gateway.transactions().usage();
    view->open_transactions += gateway.open_transactions();
    view->transactions += usage.transactions;
    view->kept_alive += usage.kept_alive;
    view->turns += usage.turns;
  });
}

void Node::SetStatementListener(const StatementListener& listener) {
  gateways().VisitAll([&listener](Gateway& gateway) { gateway.SetStatementListener(listener); });
}

void Node::SetImageListener(ImageListener listener) {
  gateways().SetImageListener(std::move(listener));
}

v1::NodeFitness Node::fitness() const { return context().host.fitness(); }

bool Node::HasFaultyLink(NodeId peer) const { return context().router.HasFaultyLink(peer); }

v1::BackupStatus Node::backup() const {
  return backup::StatusOf(context().host.Meta(), context().env.clock.WallUnixMilliseconds());
}

bool Node::holds_upgrade() const {
  return context().host.holds_version() &&
         context().host.Meta().cluster_version() < context().options.newest_version;
}

AdjacencyStats Node::adjacency() const {
  const storage::AdjacencyCache& cache = context().host.Adjacency();
  return {cache.hits(), cache.misses(), cache.lists(), cache.bytes()};
}

v1::ClusterHealth Node::HealthAmong(const std::vector<const Node*>& nodes) const {
  std::vector<const control::Context*> answering;
  answering.reserve(nodes.size());
  for (const Node* const node : nodes) answering.push_back(&node->context());
  return admin::HealthAmong(context(), answering);
}

}  // namespace graphdb::cluster
