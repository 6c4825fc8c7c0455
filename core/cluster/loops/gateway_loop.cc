#include "core/cluster/loops/gateway_loop.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/loops/call_relay.h"
#include "core/cluster/statement/access.h"

namespace graphdb::cluster::loops {

GatewayLoop::GatewayLoop(NodeOptions options, const statement::HostLoop& loop, Router& router,
                         statement::NodeServices& services, const NodeCalls& calls)
    : options_(std::move(options)),
      loop_(loop),
      node_(loop_.ToNodeLoop(calls)),
      router_(loop_, router),
      gateway_(options_, loop_, router_, services) {
  GRAPHDB_CHECK(loop_.id != env::kNodeLoop);
  GRAPHDB_CHECK(services.cluster.has_value());
  gateway_.Attach(*services.cluster);
  gateway_.transactions().SetMakeWay([this] { return MakeWay(); });
}

Task<bool> GatewayLoop::MakeWay() {
  if (!view_.state.import_yields) co_return false;
  const auto make_way = [](const NodeCalls& node) { return node.make_way(); };
  co_return co_await node_.Call("loop.make_way", make_way);
}

void GatewayLoop::Learn(NodeView view) {
  router_.Learn(view);
  if (view.facts != view_.facts) gateway_.Learn(*view.facts);
  view_ = std::move(view);
  GRAPHDB_CHECK(view_.facts == nullptr || gateway_.catalog() == view_.facts->catalog);
}

GatewayLoop::Report GatewayLoop::Tick() {
  gateway_.Tick();
  Readers readers = router_.readers();
  GRAPHDB_CHECK(readers.empty() || gateway_.running() > 0) << "a reader has outlived its statement";
  return {std::move(readers), gateway_.TakeRequests()};
}

bool GatewayLoop::Takes(const v1::ClientRequest& request, const Principal& principal) {
  if (!view_.state.is_open || request.has_admin() || !request.at().empty() ||
      request.has_routing()) {
    return false;
  }
  if (request.has_transaction() && LoopOfTransaction(request.transaction()) != loop_.id) {
    return false;
  }
  const bool is_allowed = !CheckAccess(*view_.users, principal, request, gateway_, nullptr);
  if (!is_allowed && !GRAPHDB_MUTANT("rule-W5.checks-roles")) return false;
  return request.has_transaction() || !request.has_query() || gateway_.IsOrdinary(request.query());
}

void GatewayLoop::Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) {
  GRAPHDB_COVER("loops.request_taken");
  Reply explained = [this, reply = std::move(reply)](v1::ClientResponse response) mutable {
    if (!response.error().has_redirect()) return reply(std::move(response));
    GRAPHDB_CHECK(response.last());
    auto explain = [response = std::move(response)](const NodeCalls& node) mutable {
      node.explain_redirect(response.mutable_error());
      return std::move(response);
    };
    env::WhenResolved(node_.Call("loop.redirect", std::move(explain)), std::move(reply));
  };
  gateway_.Run(std::move(request), std::move(explained), std::move(backlog), std::move(user));
}

// What the request has changed reaches every loop before its answer reaches the client.
void GatewayLoop::PassOn(Reply reply, Backlog backlog, Handler handler) {
  auto handle = [&node = node_, handler = std::move(handler)](Reply back, Backlog unread) mutable {
    Reply after_views = [&node, back = std::move(back)](v1::ClientResponse response) mutable {
      node.OnItsLoop().refresh();
      back(std::move(response));
    };
    handler(std::move(after_views), std::move(unread));
  };
  RelayCall(loop_, env::kNodeLoop, std::move(reply), std::move(backlog), std::move(handle));
}

}  // namespace graphdb::cluster::loops
