#include "sim/world/client_loops.h"

#include <utility>

namespace graphdb::sim {
namespace {

// Passwords are checked in prod, so here the name suffices.
cluster::Principal PrincipalOf(const v1::ClientRequest& request) {
  return {.user = request.credentials().user()};
}

}  // namespace

// Most transactions stay on their connection.
env::LoopId ClientLoops::DrawLoop(const v1::ClientRequest& request) {
  const env::LoopId owner = cluster::Node::LoopOf(request.transaction());
  const bool exists = owner != env::kNodeLoop && owner.value() <= loops_->gateway_loops();
  if (exists && random_.Chance(3, 4)) return owner;
  return env::LoopId(1 + static_cast<uint32_t>(random_.Below(loops_->gateway_loops())));
}

void ClientLoops::Handle(v1::ClientRequest request, cluster::Reply reply,
                         cluster::Backlog backlog) {
  const auto on_node_loop = [&node = node_](v1::ClientRequest sent) {
    return [&node, sent = std::move(sent)](cluster::Reply back, cluster::Backlog unread) mutable {
      const cluster::Principal principal = PrincipalOf(sent);
      node.HandleClient(std::move(sent), std::move(back), std::move(unread), principal);
    };
  };
  if (loops_ == nullptr)
    return on_node_loop(std::move(request))(std::move(reply), std::move(backlog));
  node_.CheckLoops();
  const env::LoopId id = DrawLoop(request);
  auto arrive = [&loop = node_.client_loop(id), on_node_loop, request = std::move(request),
                 reply = std::move(reply), backlog = std::move(backlog)]() mutable {
    const cluster::Principal principal = PrincipalOf(request);
    if (loop.Takes(request, principal)) {
      return loop.Run(std::move(request), std::move(reply), std::move(backlog), principal.user);
    }
    loop.PassOn(std::move(reply), std::move(backlog), on_node_loop(std::move(request)));
  };
  loops_->Send(id, "client.on_loop", std::move(arrive));
}

}  // namespace graphdb::sim
