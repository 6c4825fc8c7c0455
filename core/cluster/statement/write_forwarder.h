// WriteForwarder: has a write of one known node run by the gateway of the node that leads its shard
// (rule T14), so that one request between nodes replaces a read and a commit.
//
// Invariants:
//   1. Only a success is passed to the client. After anything else this node runs the request.
//   2. It runs it as a retry, unless the leader has said that its attempt had no effect.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/flat_map.h"
#include "core/cluster/control/context.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::statement {

class WriteForwarder {
 public:
  // Both outlive it.
  WriteForwarder(const control::Context& cluster, txn::TransactionManager& transactions)
      : cluster_(cluster), transactions_(transactions) {}

  // Returns `here`, or a function that tries the leader first. `plan` is null for a batch.
  Registry::Run PreferLeader(const v1::ClientRequest& request,
                             std::shared_ptr<const cypher::Plan> plan, Registry::Run here);
  // Call it several times a second.
  void Tick();
  uint64_t forwarded_total() const { return forwarded_total_; }

 private:
  struct Peer {
    uint64_t ticket = 0;  // 0: none
    uint64_t last_number = 0;
    Instant next_ticket_at;
  };

  Task<v1::ClientResponse> Run(Statement& statement, v1::ClientRequest request,
                               std::shared_ptr<const cypher::Plan> plan, Registry::Run here);
  // kNoNode if the request should run here.
  Task<NodeId> ChooseLeader(const v1::ClientRequest& request, const cypher::Plan* plan);
  bool IsReachable(NodeId node) const;
  bool HasTicket(NodeId leader);
  void Pause(NodeId leader);
  Task<v1::ForwardedAnswer> Ask(NodeId leader, v1::ForwardedWrite write, Duration timeout);

  const control::Context& cluster_;
  txn::TransactionManager& transactions_;
  FlatMap<NodeId, Peer> peers_;
  // Settling a lost answer needs every shard, while a write that runs here needs only its own.
  bool reaches_every_shard_ = false;
  uint64_t forwarded_total_ = 0;
};

}  // namespace graphdb::cluster::statement
