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
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "proto/client.pb.h"

namespace graphdb::raft {
class Group;
}

namespace graphdb::shard {
class TimestampOracle;
}

namespace graphdb::txn {
class ShardLeader;
}

namespace graphdb::cluster {

// What oracles and statistics see of one group on this node.
struct GroupView {
  ShardId group;
  const raft::Group* raft = nullptr;
  LogIndex applied;
  const shard::TimestampOracle* oracle = nullptr;  // of the meta group
  const txn::ShardLeader* serving = nullptr;       // of a shard
  size_t unanswered = 0;                           // requests of other nodes and of this one
  uint32_t generation = 0;                         // replicas of the group deleted since the start
};

// Of this node's cache of adjacency lists.
struct AdjacencyStats {
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t lists = 0;
  uint64_t bytes = 0;
};

// Of the client requests that this node runs. The totals count from its start.
struct WorkStats {
  uint64_t running = 0;
  uint64_t waiting_for_memory = 0;
  uint64_t memory_bytes = 0;
  uint64_t memory_bytes_peak = 0;
  uint64_t memory_budget_bytes = 0;
  uint64_t memory_refusals_total = 0;
  uint64_t stopped_total = 0;  // by a timeout, a disconnect or TERMINATE TRANSACTION
  uint64_t slow_total = 0;
};

// Who sent a request, as far as the program has verified it.
struct Principal {
  std::string user = {};  // empty: nobody
  bool trusted = false;   // has every right, whether or not `user` exists
};

class Node {
 public:
  using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
  // How many bytes of the responses so far wait for a client that reads slowly; unset: it has
  // gone. Long answers are asked for no faster than they are read. Null: they are.
  using Backlog = std::function<std::optional<size_t>()>;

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
  // Whether requests need a principal. False as well while the node cannot tell; it then serves
  // nobody.
  bool has_users() const;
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
  // Why clients should prefer another node although this one is ready; empty if there is no reason.
  std::string Ailment() const;
  // In the order of their numbers, including removed ones.
  const std::vector<PeerSpec>& peers() const;
  AdjacencyStats adjacency() const;
  WorkStats work() const;
  void VisitGroups(absl::FunctionRef<void(const GroupView&)> visit) const;
  // Those alone that have taken a step since the last call of this: the others are as they were.
  void VisitStepped(absl::FunctionRef<void(const GroupView&)> visit);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::cluster
