#include "sim/bolt/socket.h"

#include <utility>

#include "core/base/check.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

constexpr Duration kWireDelayMax = Duration::Microseconds(500);
constexpr Duration kCongestionMax = Duration::Milliseconds(20);

std::string TakeOldest(std::deque<std::string>* pieces) {
  std::string oldest = std::move(pieces->front());
  pieces->pop_front();
  return oldest;
}

Gateways::Server ServerWithLogin(const Gateways& gateways, const BoltSocket::Options& options) {
  return [server = gateways.ServerOf(options.node), user = gateways.world().login(),
          logs_in = options.logs_in](v1::ClientRequest request, Program::Reply reply,
                                     Program::Backlog backlog) {
    if (!logs_in && !user.empty()) request.mutable_credentials()->set_user(user);
    GRAPHDB_CHECK(!logs_in || request.credentials().user() == user)
        << "a Bolt session sent a request without its client's credentials";
    server(std::move(request), std::move(reply), std::move(backlog));
  };
}

}  // namespace

BoltSocket::BoltSocket(const Gateways& gateways, Options options)
    : loop_(gateways.world().loop()),
      options_(std::move(options)),
      client_life_(gateways.world().ClientLife(options_.client)),
      server_life_(loop_.LifeOf(gateways.host(node()).actor())),
      random_(StreamSeed(loop_.seed(), "bolt.socket", options_.session)),
      server_(std::make_shared<BoltConnection>(
          loop_, BoltConnection::Options{.life = server_life_,
                                         .session = options_.session,
                                         .write = std::bind_front(&BoltSocket::Answer, this),
                                         .close = [this] { server_closed_ = true; },
                                         .send = ServerWithLogin(gateways, options_)})) {}

void BoltSocket::Send(absl::string_view bytes) {
  while (!bytes.empty()) {
    const size_t size = random_.Chance(1, 4) ? 1 + random_.Below(bytes.size()) : bytes.size();
    to_server_.emplace_back(bytes.substr(0, size));
    bytes.remove_prefix(size);
    OnServer(Delay(),
             [](BoltSocket& self) { self.server_->Receive(TakeOldest(&self.to_server_)); });
  }
}

void BoltSocket::Close() {
  client_closed_ = true;
  OnServer(Delay(), [](BoltSocket& self) { self.server_.reset(); });
}

void BoltSocket::Answer(std::string bytes) {
  if (client_closed_) return;
  const uint64_t payload = HashBytes(bytes);
  to_client_.push_back(std::move(bytes));
  const auto deliver = [self = shared_from_this()] {
    if (!self->client_closed_) self->options_.on_bytes(TakeOldest(&self->to_client_));
  };
  loop_.After(Delay(), client_life_, "bolt.answer", deliver, payload);
  if (!random_.Chance(1, 16)) return;
  server_->SetCongested(true);
  OnServer(random_.UniformDuration(kCongestionMax),
           [](BoltSocket& self) { self.server_->SetCongested(false); });
}

void BoltSocket::OnServer(Duration delay, std::function<void(BoltSocket&)> action) {
  if (!loop_.Alive(server_life_)) return;
  loop_.After(delay, server_life_, "bolt.socket",
              [self = shared_from_this(), action = std::move(action)] {
                if (self->server_ != nullptr) action(*self);
              });
}

Duration BoltSocket::Delay() { return random_.UniformDuration(kWireDelayMax); }

}  // namespace graphdb::sim
