// GatewayLoop: all state of one gateway loop.
//
// Invariant: it reaches the node's state only through env::LoopRef and the NodeView.
//
// It belongs to that loop, except that it is made before any loop runs.
#pragma once

#include <functional>
#include <string>

#include "core/cluster/api/client_loop.h"
#include "core/cluster/loops/loop_router.h"
#include "core/cluster/loops/node_view.h"
#include "core/cluster/statement/gateway.h"

namespace graphdb::cluster::loops {

// What a gateway loop has done on the node's loop.
struct NodeCalls {
  // Adds where a live migration has moved the database.
  std::function<void(v1::ErrorInfo*)> explain_redirect;
  // As txn::TransactionManager::MakeWayForWrite.
  std::function<Task<bool>()> make_way;
  // Sends a NodeView to each loop if the node's state has changed.
  std::function<void()> refresh;
};

class GatewayLoop final : public ClientLoop {
 public:
  // The last three belong to the node's loop, and outlive it.
  GatewayLoop(NodeOptions options, const statement::HostLoop& loop, Router& router,
              statement::NodeServices& services, const NodeCalls& calls);

  bool Takes(const v1::ClientRequest& request, const Principal& principal) override;
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) override;
  void PassOn(Reply reply, Backlog backlog, Handler handler) override;
  const v1::Users* users() const override {
    return view_.state.knows_users ? view_.users.get() : nullptr;
  }

  void Learn(NodeView view);
  struct Report {
    Readers readers;
    uint64_t requests = 0;  // as in Gateway::TakeRequests
  };
  // Call it several times a second.
  Report Tick();
  Gateway& gateway() { return gateway_; }

 private:
  Task<bool> MakeWay();

  const NodeOptions options_;  // the node's own copy changes with its members
  const statement::HostLoop loop_;
  const env::LoopRef<const NodeCalls> node_;
  NodeView view_;
  LoopRouter router_;
  Gateway gateway_;
};

}  // namespace graphdb::cluster::loops
