// WriteForwarder: has a write of one known graph node run by the node that leads its shard (rule
// T14), so that one request between nodes replaces a read and a commit.
//
// Invariants:
//   1. Only a success is passed to the client. After anything else this gateway runs the request.
//   2. It runs it as a retry, unless the leader has said that its attempt had no effect.
//
// It belongs to the gateway's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/cluster/statement/forwarding_links.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/env/loop_ref.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class WriteForwarder {
 public:
  WriteForwarder(env::LoopRef<ForwardingLinks> links, txn::TransactionManager& transactions)
      : links_(links), transactions_(transactions) {}

  // Returns `here`, or a function that tries the leader first. `plan` is null for a batch.
  Registry::Run PreferLeader(const v1::ClientRequest& request,
                             std::shared_ptr<const cypher::Plan> plan, Registry::Run here);
  // As in ForwardingLinks.
  void SetTargets(const std::vector<bool>& targets) { targets_ = targets; }
  uint64_t forwarded_total() const { return forwarded_total_; }

 private:
  Task<v1::ClientResponse> Run(Statement& statement, v1::ClientRequest request,
                               std::shared_ptr<const cypher::Plan> plan, Registry::Run here);
  // Unset if it is not known.
  Task<std::optional<Slot>> SlotOf(const v1::ClientRequest& request, const cypher::Plan* plan);

  const env::LoopRef<ForwardingLinks> links_;
  txn::TransactionManager& transactions_;
  std::vector<bool> targets_;
  uint64_t forwarded_total_ = 0;
};

}  // namespace graphdb::cluster::statement
