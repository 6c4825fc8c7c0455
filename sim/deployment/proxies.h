// Proxies: the write proxy processes of a run. Each runs the shipped migrate::WriteProxy with its
// own clock, and loses all its state when it crashes.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/migrate/live/write_proxy.h"
#include "sim/deployment/proxy_meter.h"
#include "sim/deployment/remote_network.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {

// One proxy with the ports of a simulated process.
struct ProxyProcess {
  ProxyProcess(World& world, Life life, migrate::WriteProxyOptions options, env::Remote& remote);

  SimClock clock;
  SimScheduler scheduler;
  SimRandomSource random;
  SimEventLog log;
  migrate::WriteProxy proxy;
};

class Proxies {
 public:
  Proxies(Deployment& deployment, RemoteNetwork& network, const LivePlan& plan);
  ~Proxies();

  uint32_t count() const { return static_cast<uint32_t>(processes_.size()); }
  std::vector<Host> hosts() const;
  // Requires that the proxy is running.
  const migrate::WriteProxy& at(uint32_t proxy) const { return processes_[proxy]->proxy; }
  // Starts those that are not running.
  void StartAll();
  void Kill(uint32_t proxy, Duration down_for);
  void Stall(uint32_t proxy, Duration time);

 private:
  void Start(uint32_t proxy);
  void Stop(uint32_t proxy);
  void Handle(uint32_t proxy, v1::ClientRequest request, Program::Reply reply,
              Program::Backlog backlog);

  Deployment& deployment_;
  RemoteNetwork& network_;
  const uint32_t held_max_;
  std::vector<std::unique_ptr<ProxyMeter>> meters_;
  std::vector<std::unique_ptr<ProxyProcess>> processes_;  // null while down
};

}  // namespace graphdb::sim
