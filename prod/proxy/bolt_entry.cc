#include "prod/proxy/bolt_entry.h"

#include <utility>

#include "core/cluster/api/client_call.h"
#include "core/graph/proto_convert.h"
#include "prod/rpc/client_service.h"

namespace graphdb::prod {
namespace {

// Longer than a session's pause between two attempts to learn the outcome of a write. It also
// gives the network thread time to send the last answers.
constexpr Duration kQuietFor = Duration::Milliseconds(150);
constexpr uint32_t kLoginTimeoutMs = 10'000;

}  // namespace

void BoltEntry::Handle(v1::ClientRequest request, Reply reply, Backlog backlog) {
  if (draining_ && !request.has_transaction() && !request.retry()) {
    return reply(cluster::ErrorResponse(absl::StatusCode::kUnavailable, v1::DRAINING,
                                        "the write proxy is shutting down; try another one"));
  }
  graph::UnpackForEarlierReleases(&request);
  ++running_;
  Reply counted = [this, reply = std::move(reply)](v1::ClientResponse response) mutable {
    if (response.last()) {
      --running_;
      busy_since_check_ = true;
    }
    reply(std::move(response));
  };
  if (request.credentials().user().empty() || request.has_transaction() ||
      request.ByteSizeLong() <= ClientService::kRequestBytesMax) {
    return proxy_.HandleClient(std::move(request), std::move(counted), std::move(backlog));
  }
  // A node accepts a large request only on a connection that has logged in, and the proxy may have
  // turned to another node since this client's login.
  v1::ClientRequest login;
  *login.mutable_credentials() = request.credentials();
  login.mutable_admin()->mutable_raft_stats()->set_for_login(true);
  login.set_timeout_ms(kLoginTimeoutMs);
  Reply send = [this, request = std::move(request), counted = std::move(counted),
                backlog](const v1::ClientResponse& response) mutable {
    if (response.last()) proxy_.HandleClient(std::move(request), std::move(counted), backlog);
  };
  proxy_.HandleClient(std::move(login), std::move(send), std::move(backlog));
}

void BoltEntry::Drain(absl::AnyInvocable<void()> done) {
  draining_ = true;
  AwaitQuiet(std::move(done));
}

// NOLINTNEXTLINE(misc-no-recursion): the timer does not run on the caller's stack.
void BoltEntry::AwaitQuiet(absl::AnyInvocable<void()> done) {
  const bool was_busy = std::exchange(busy_since_check_, false);
  if (running_ == 0 && !was_busy) return done();
  // NOLINTNEXTLINE(misc-no-recursion): as above.
  auto again = [this, done = std::move(done)]() mutable { AwaitQuiet(std::move(done)); };
  loop_.After(kQuietFor, "proxy.bolt_drain", std::move(again));
}

}  // namespace graphdb::prod
