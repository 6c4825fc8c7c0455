#include "sim/deployment/remote_network.h"

#include <algorithm>
#include <deque>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/client/wire.h"
#include "core/cluster/api/client_call.h"
#include "sim/env/mixing.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {
namespace {

constexpr Duration kDelayMax = Duration::Microseconds(300);
constexpr Duration kNoticeMax = Duration::Milliseconds(500);  // of a broken connection
constexpr Duration kKeepaliveTime = Duration::Seconds(10);    // until a silent one is given up
// Some late requests overlap with the next few calls, and some with a whole switch.
constexpr Duration kLateMax[] = {Duration::Milliseconds(30), Duration::Milliseconds(300),
                                 Duration::Seconds(3)};

// The actor in its own world.
ActorId OwnActor(Host host) {
  return host.kind == Host::Kind::kSource ? NodeActor(NodeId(host.number)) : host.actor();
}

// The number under which a node sees the caller.
uint32_t CallerNumber(Host host) {
  if (host.kind == Host::Kind::kClient) return host.number;
  return kClientHosts + static_cast<uint32_t>(host.kind) * kProxiesMax + host.number;
}

}  // namespace

ActorId Host::actor() const {
  switch (kind) {
    case Kind::kSource:
      return SourceActor(number);
    case Kind::kCluster:
      return NodeActor(NodeId(number));
    case Kind::kProxy:
      return ProxyActor(number);
    case Kind::kClient:
      break;
  }
  return ClientActor(number);
}

std::string Host::address() const { return absl::StrCat(ActorName(actor()), ":9000"); }

// Only events of the caller's life own it.
struct RemoteNetwork::Pending {
  env::RemoteCall call;
  EventLoop* loop = nullptr;
  Life life;
  EventId timer = kNoEvent;
  // Events that a stall has delayed run in any order, so each takes the oldest response.
  std::deque<std::pair<std::string, bool>> responses;
  bool broken = false;  // no further response gets through
  bool ended = false;

  void End(absl::Status status, bool sent) {
    if (std::exchange(ended, true)) return;
    loop->Cancel(timer);
    call.on_end(std::move(status), sent);
  }
};

class RemoteNetwork::Port final : public env::Remote {
 public:
  Port(RemoteNetwork& network, Host host) : network_(network), host_(host) {}
  void Call(env::RemoteCall call) override { network_.Call(host_, std::move(call)); }

 private:
  RemoteNetwork& network_;
  const Host host_;
};

RemoteNetwork::RemoteNetwork(Deployment& deployment, Rates rates)
    : deployment_(deployment), rates_(rates) {
  deployment.outside().ClientLife(kClientHosts - 1);
  for (const Side side : kBothSides) {
    for (const Host host : NodesOf(side)) servers_.emplace(host.address(), host);
  }
  for (uint32_t proxy = 0; proxy < kProxiesMax; ++proxy) {
    const Host host{Host::Kind::kProxy, proxy};
    servers_.emplace(host.address(), host);
  }
}

RemoteNetwork::~RemoteNetwork() = default;

env::Remote& RemoteNetwork::RemoteOf(Host host) {
  std::unique_ptr<Port>& port = ports_[host];
  if (port == nullptr) port = std::make_unique<Port>(*this, host);
  return *port;
}

std::vector<Host> RemoteNetwork::NodesOf(Side side) {
  std::vector<Host> hosts(deployment_.world(side).options().nodes);
  for (uint32_t n = 0; n < hosts.size(); ++n) hosts[n] = Host::Node(side, n);
  return hosts;
}

std::optional<Host> RemoteNetwork::HostAt(absl::string_view address) const {
  const auto found = servers_.find(address);
  return found == servers_.end() ? std::nullopt : std::optional(found->second);
}

World& RemoteNetwork::WorldOf(Host host) {
  return deployment_.world(host.kind == Host::Kind::kSource ? Side::kSource : Side::kCluster);
}

bool RemoteNetwork::IsUp(Host host) { return WorldOf(host).loop().HasLife(OwnActor(host)); }

void RemoteNetwork::Cut(Host from, Host to, Duration until) {
  Duration& end = cut_until_[{from, to}];
  end = std::max(end, until);
}

bool RemoteNetwork::IsCut(Host from, Host to) {
  // The workloads run on the first client's machine.
  for (Host* host : {&from, &to}) {
    if (host->number >= kFirstWorkloadClient) host->number = 0;
  }
  const auto found = cut_until_.find({from, to});
  return deployment_.faults_on() && found != cut_until_.end() && deployment_.now() < found->second;
}

bool RemoteNetwork::Happens(Random& random, uint32_t percent, const char* fault) {
  if (!random.Chance(percent, 100) || reliable_ || !deployment_.faults_on()) return false;
  ++fault_counts_[fault];
  return true;
}

void RemoteNetwork::Ask(Host from, Host to, const v1::ClientRequest& request, Duration timeout,
                        Done done, World::Done begun) {
  const auto last = std::make_shared<v1::ClientResponse>();
  env::RemoteCall call;
  call.address = to.address();
  call.request = request.SerializeAsString();
  call.timeout = timeout;
  call.on_response = [last, begun = std::move(begun)](const std::string& bytes) mutable {
    v1::ClientResponse part;
    GRAPHDB_CHECK(client::DecodeResponse(bytes, &part));
    if (begun && !part.last()) return std::exchange(begun, nullptr)({.response = std::move(part)});
    last->MergeFrom(part);
  };
  call.on_end = [last, done = std::move(done)](const absl::Status& status, bool sent) mutable {
    done(status, sent, status.ok() ? std::move(*last) : v1::ClientResponse());
  };
  Call(from, std::move(call));
}

void RemoteNetwork::Call(Host from, env::RemoteCall call) {
  if (!IsUp(from)) return;  // it has halted in this event
  v1::ClientRequest request;
  GRAPHDB_CHECK(request.ParseFromString(call.request));
  const std::string& user = deployment_.outside().login();
  if (from.kind == Host::Kind::kClient && !user.empty() && !request.has_credentials()) {
    request.mutable_credentials()->set_user(user);
  }
  const std::optional<Host> to = HostAt(call.address);
  const auto pending = std::make_shared<Pending>();
  pending->call = std::move(call);
  pending->loop = &WorldOf(from).loop();
  pending->life = pending->loop->LifeOf(OwnActor(from));
  pending->timer = pending->loop->After(
      pending->call.timeout, pending->life, "remote.timeout",
      [pending] { pending->End(absl::DeadlineExceededError("no answer in time"), true); });
  const bool streams = request.has_begin() || request.admin().has_changes() ||
                       (pending->call.backlog != nullptr && from.kind == Host::Kind::kProxy);
  const bool reads = request.routing().shadow_only() || request.query().read_only();
  const Route route{from,    to.value_or(from), request.admin().has_migration_link(),
                    pending, streams,           reads && from.kind == Host::Kind::kProxy};
  Random random(pending->loop->Draw(pending->life.actor));
  if (!to || !IsUp(*to) || Happens(random, rates_.lost_percent, "call-refused")) {
    return Break(route, random.UniformDuration(kDelayMax), /*sent=*/false);
  }
  Send(route, std::move(request), random);
}

void RemoteNetwork::Send(const Route& route, v1::ClientRequest request, Random& random) {
  const Duration notice = random.UniformDuration(kNoticeMax);
  if (IsCut(route.from, route.to) || Happens(random, rates_.lost_percent, "request-lost")) {
    // The caller sees a failed connect, a broken connection, or nothing for a long time.
    const uint64_t symptom = random.Below(4);
    return Break(route, symptom == 0 ? kKeepaliveTime : notice, /*sent=*/symptom != 1);
  }
  Duration delay = random.UniformDuration(kDelayMax);
  const bool late = Happens(random, rates_.late_percent, "request-late");
  const bool broken = rates_.broken_percent != 0 && route.from.kind == Host::Kind::kProxy &&
                      !request.has_admin() &&
                      Happens(random, rates_.broken_percent, "request-outlives-call");
  if (late || broken) {
    delay = random.UniformDuration(kLateMax[random.Below(std::size(kLateMax))]);
    late_until_ = std::max(late_until_, deployment_.now() + delay);
    if (random.Chance(2, 3) || broken) Break(route, std::min(notice, delay) / 8, /*sent=*/true);
  }
  deployment_.After(delay, "remote.request", [this, route, request = std::move(request)]() mutable {
    Arrive(route, std::move(request));
  });
}

void RemoteNetwork::Arrive(const Route& route, v1::ClientRequest request) {
  if (!IsUp(route.to)) return Break(route, Duration(), /*sent=*/true);
  if (route.to.kind == Host::Kind::kProxy) return ArriveAtProxy(route, std::move(request));
  if (route.streams) return ArriveAsStream(route, request);
  if (route.link && link_listener_) link_listener_(nullptr);
  WorldOf(route.to).Call(CallerNumber(route.from), NodeId(route.to.number), request,
                         /*write=*/false, [this, route](const CallResult& result) {
                           if (result.kind == CallResult::Kind::kAnswered) {
                             return Respond(route, result.response);
                           }
                           Break(route, Duration(), /*sent=*/true);
                         });
}

void RemoteNetwork::ArriveAsStream(const Route& route, const v1::ClientRequest& request) {
  World::Reader reader;
  reader.on_part = [this, route](const v1::ClientResponse& part) { RespondWithPart(route, part); };
  reader.backlog = [route]() -> std::optional<size_t> {
    const std::shared_ptr<Pending> pending = route.pending.lock();
    if (pending == nullptr || pending->ended) return std::nullopt;
    return pending->call.backlog == nullptr ? std::optional<size_t>(0) : pending->call.backlog();
  };
  const auto done = [this, route](const CallResult& result) {
    if (result.kind == CallResult::Kind::kAnswered) return RespondWithPart(route, result.response);
    Break(route, Duration(), /*sent=*/true);
  };
  WorldOf(route.to).Stream(CallerNumber(route.from), NodeId(route.to.number), request,
                           std::move(reader), done);
}

void RemoteNetwork::ArriveAtProxy(const Route& route, v1::ClientRequest request) {
  std::vector<Route>& open = at_proxies_[route.to.number];
  std::erase_if(open, [](const Route& other) { return other.pending.expired(); });
  open.push_back(route);
  EventLoop& loop = deployment_.outside().loop();
  loop.Soon(loop.LifeOf(route.to.actor()), "proxy.request",
            [this, route, request = std::move(request)]() mutable {
              proxy_handler_(
                  route.to.number, std::move(request),
                  [this, route](const v1::ClientResponse& response) {
                    if (IsUp(route.to)) Respond(route, response);
                  },
                  nullptr);
            });
}

void RemoteNetwork::BreakCallsTo(uint32_t proxy) {
  for (const Route& route : std::exchange(at_proxies_[proxy], {})) {
    Break(route, Duration(), /*sent=*/true);
  }
}

// World::Call has merged a node's responses. Rows are divided again, so that a connection can break
// between them.
void RemoteNetwork::Respond(const Route& route, v1::ClientResponse response) {
  if (route.link && link_listener_) link_listener_(&response);
  constexpr int kPartsMax = 6;
  const int step = response.rows().rows_size() / kPartsMax + 1;
  while (route.to.kind != Host::Kind::kProxy && response.rows().rows_size() > step) {
    v1::ClientResponse part;
    auto& rows = *response.mutable_rows()->mutable_rows();
    part.mutable_rows()->mutable_rows()->Add(rows.begin(), rows.begin() + step);
    rows.DeleteSubrange(0, step);
    RespondWithPart(route, part);
    Random random(deployment_.outside().loop().Draw(kWorldActor));
    if (route.proxy_reads && Happens(random, rates_.cut_short_percent, "result-cut-short")) {
      response = cluster::ErrorResponse(absl::StatusCode::kDeadlineExceeded, v1::TIMED_OUT,
                                        "timed out while sending the result (injected)");
    }
  }
  RespondWithPart(route, response);
}

void RemoteNetwork::RespondWithPart(const Route& route, const v1::ClientResponse& response) {
  const std::shared_ptr<Pending> pending = route.pending.lock();
  if (pending == nullptr || pending->broken) return;
  Random random(pending->loop->Draw(pending->life.actor));
  if (IsCut(route.to, route.from) || Happens(random, rates_.lost_percent, "response-lost")) {
    pending->broken = true;
    const bool noticed = random.Chance(3, 4);
    return Break(route, noticed ? random.UniformDuration(kNoticeMax) : kKeepaliveTime,
                 /*sent=*/true);
  }
  pending->responses.emplace_back(response.SerializeAsString(), response.last());
  const auto deliver = [pending] {
    auto [bytes, last] = std::move(pending->responses.front());
    pending->responses.pop_front();
    if (pending->ended) return;
    pending->call.on_response(std::move(bytes));
    if (last) pending->End(absl::OkStatus(), true);
  };
  pending->loop->After(random.UniformDuration(kDelayMax), pending->life, "remote.response", deliver,
                       HashBytes(pending->responses.back().first));
}

void RemoteNetwork::Break(const Route& route, Duration delay, bool sent) {
  const std::shared_ptr<Pending> pending = route.pending.lock();
  if (pending == nullptr) return;
  pending->broken = true;
  pending->loop->After(delay, pending->life, "remote.broken", [pending, sent] {
    pending->End(absl::UnavailableError(sent ? "the connection broke" : "connection refused"),
                 sent);
  });
}

}  // namespace graphdb::sim
