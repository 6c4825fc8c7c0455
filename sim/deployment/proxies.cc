#include "sim/deployment/proxies.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

ProxyProcess::ProxyProcess(World& world, Life life, migrate::WriteProxyOptions options,
                           env::Remote& remote)
    : clock(world.loop(), ClockModel{.origin = Instant::FromNanoseconds(life.incarnation)}),
      scheduler(world.loop(), clock, life),
      random(world.loop().seed(), life),
      log(world.trace(), life.actor),
      proxy(std::move(options), clock, scheduler, remote, random, log) {}

Proxies::Proxies(Deployment& deployment, RemoteNetwork& network, const LivePlan& plan)
    : deployment_(deployment),
      network_(network),
      held_max_(plan.held_max),
      meters_(plan.proxies),
      processes_(plan.proxies) {
  network.SetProxyHandler(std::bind_front(&Proxies::Handle, this));
}

std::vector<Host> Proxies::hosts() const {
  std::vector<Host> all(count());
  for (uint32_t proxy = 0; proxy < count(); ++proxy) all[proxy] = {Host::Kind::kProxy, proxy};
  return all;
}

Proxies::~Proxies() {
  for (uint32_t proxy = 0; proxy < count(); ++proxy) Stop(proxy);
}

void Proxies::StartAll() {
  for (uint32_t proxy = 0; proxy < count(); ++proxy) Start(proxy);
}

void Proxies::Start(uint32_t proxy) {
  if (processes_[proxy] != nullptr) return;
  migrate::WriteProxyOptions options;
  for (const Host host : network_.NodesOf(Side::kSource)) options.primary.push_back(host.address());
  for (const Host host : network_.NodesOf(Side::kCluster)) options.shadow.push_back(host.address());
  options.held_requests_max = held_max_;
  World& world = deployment_.outside();
  const Life life = world.loop().Begin(ProxyActor(proxy));
  world.Record(TraceEvent::Kind::kStart, life.actor, life.incarnation, "");
  meters_[proxy] =
      std::make_unique<ProxyMeter>(deployment_, network_, Host{Host::Kind::kProxy, proxy});
  processes_[proxy] =
      std::make_unique<ProxyProcess>(world, life, std::move(options), *meters_[proxy]);
  meters_[proxy]->Watch(at(proxy).counters());
  processes_[proxy]->proxy.Start();
}

void Proxies::Stop(uint32_t proxy) {
  deployment_.outside().loop().End(ProxyActor(proxy));
  deployment_.outside().loop().PurgeEnded();
  processes_[proxy].reset();
}

void Proxies::Kill(uint32_t proxy, Duration down_for) {
  if (processes_[proxy] == nullptr) return;
  deployment_.outside().Record(TraceEvent::Kind::kCrash, ProxyActor(proxy), 0, "process");
  Stop(proxy);
  network_.BreakCallsTo(proxy);
  deployment_.After(down_for, "proxy.start", [this, proxy] { Start(proxy); });
}

void Proxies::Stall(uint32_t proxy, Duration time) {
  deployment_.outside().loop().PauseUntil(ProxyActor(proxy), deployment_.now() + time);
}

void Proxies::Handle(uint32_t proxy, v1::ClientRequest request, Program::Reply reply,
                     Program::Backlog backlog) {
  migrate::WriteProxy& running = processes_[proxy]->proxy;
  running.HandleClient(std::move(request), std::move(reply), std::move(backlog));
  if (running.counters().held_now <= held_max_) return;
  deployment_.Fail(
      "proxy", absl::StrCat(ActorName(ProxyActor(proxy)), " holds ", running.counters().held_now,
                            " requests, but its limit is ", held_max_));
}

}  // namespace graphdb::sim
