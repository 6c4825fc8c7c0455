// Node: one GraphDB server without its world. It puts the actors together: the
// node-wide log, a Raft group and a state machine per shard and for meta, the
// routing between nodes, bootstrap, and the entry for clients. The simulator
// and the server program run this same object on different ports.
//
//   Node node(options, env);
//   absl::Status started = node.Start();     // recovers from disk and engine
//   node.HandleClient(request, [](v1::ClientResponse response) { ... });
//
// Invariants:
//   1. Nothing leaves the node that depends on a write before that write is
//      durable: messages that do are held by their group's pending append.
//   2. All state hangs off this object: a crash destroys it, a start makes a
//      new one from what the disk and the engine kept.
//   3. A request is answered by exactly one response with `last` set, unless
//      the node ends first.
//
// It belongs to the node's loop (core/env/loops.h), and is made before any loop runs.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/api/client_loop.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/api/statement_listener.h"
#include "core/env/env.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

namespace control {
struct Context;
}

class Gateways;

class Node {
 public:
  Node(NodeOptions options, env::Env& env);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Recovers and begins to run. Errors: kDataLoss (damage, with file and
  // offset), kFailedPrecondition (another cluster's data, a newer format or
  // cluster version, a changed num_shards or peers list; names the key and both values).
  absl::Status Start();

  void HandleClient(v1::ClientRequest request, Reply reply, Backlog backlog = nullptr,
                    const Principal& principal = {});
  // Of a gateway loop. Any thread.
  ClientLoop& client_loop(env::LoopId id) const;
  // The loop on which the transaction was begun, as its id says.
  static env::LoopId LoopOf(const v1::TransactionRef& transaction);
  // Whether requests need a principal. False as well while the node cannot tell; it then serves
  // nobody.
  bool has_users() const;
  // Whether the node knows that there are no users.
  bool serves_everybody() const;
  // Unset if there is no such user, and empty if the user has no password.
  std::optional<std::string> PasswordHash(const std::string& user) const;

  // Refuses new requests with DRAINING, hands leadership over, waits for what
  // runs, at most `limit`; then calls `done`.
  void Drain(Duration limit, absl::AnyInvocable<void()> done);

  // Hands leadership of a group that this node leads to another voter, as an operator
  // may wish. Nothing happens where that can't be; the preferred leader takes it back.
  void HandLeadership(ShardId group, NodeId to);

  // The store as which it belongs to a cluster; 0: it belongs to none.
  StoreId member_store() const;
  bool ready() const;  // is in a formed cluster and knows a meta leader
  // False while a shard of a new cluster refuses requests, because too few replicas have arrived.
  bool shards_serve() const;
  // Why load balancers and schedulers should not count on this node, which may be so although
  // ready() is true. Empty if there is no reason.
  std::string WhyNotReady() const;
  // In the order of their numbers, including removed ones.
  const std::vector<PeerSpec>& peers() const;
  AdjacencyStats adjacency() const;
  void CollectWork(absl::AnyInvocable<void(const WorkStats&)> done);
  // Checks what the gateway loops have been told (rule W5). Call it between two events.
  void CheckLoops() const;
  // These four reach into every loop. They are only for the simulator, which has one thread.
  WorkStats work() const;
  MemoryView memory() const;
  void SetImageListener(ImageListener listener);
  void SetStatementListener(const StatementListener& listener);
  // As this node's replica of the meta group has it.
  v1::BackupStatus backup() const;
  // What this node has checked and found.
  v1::NodeScrub scrub() const;
  v1::NodeFitness fitness() const;
  // Whether it hears that peer, but has found that messages between the two are lost.
  bool HasFaultyLink(NodeId peer) const;
  // The health that `cluster status` would report here if exactly these nodes of the same process
  // answered, all at this instant. It has no side effect. Requires ready().
  v1::ClusterHealth HealthAmong(const std::vector<const Node*>& nodes) const;
  // Whether it keeps the cluster version below that of its program.
  bool holds_upgrade() const;
  void VisitGroups(absl::FunctionRef<void(const GroupView&)> visit) const;
  // Those alone that have taken a step since the last call of this: the others are as they were.
  void VisitStepped(absl::FunctionRef<void(const GroupView&)> visit);

 private:
  class Impl;

  const control::Context& context() const;
  Gateways& gateways() const;
  void AddTransactions(MemoryView* view) const;

  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::cluster
