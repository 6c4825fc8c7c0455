// ProxyMeter: stands between a write proxy and the network. It counts the proxy's sends by itself,
// and checks the proxy's counters and the routing of each send.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/migrate/live/proxy_types.h"
#include "sim/deployment/remote_network.h"

namespace graphdb::sim {

class ProxyMeter final : public env::Remote {
 public:
  ProxyMeter(Deployment& deployment, RemoteNetwork& network, Host proxy)
      : deployment_(deployment), network_(network), proxy_(proxy) {}

  // Call it before the proxy starts. The counters outlive every callback of a call.
  void Watch(const migrate::WriteProxyCounters& counters) { reported_ = &counters; }
  void Call(env::RemoteCall call) override;

 private:
  struct Send {
    bool to_cluster = false;
    bool shifted = false;
    Duration sent_at;
    bool ended = false;
  };

  void CheckRouting(const v1::ClientRequest& request, const Send& send);
  // `error` is null if the connection has failed.
  void Count(const Send& send, const v1::ErrorInfo* error);
  void Compare();
  void Fail(const std::string& what);

  Deployment& deployment_;
  RemoteNetwork& network_;
  const Host proxy_;
  const migrate::WriteProxyCounters* reported_ = nullptr;
  // Whether a node's error counts as an error of its side is the retry policy's decision.
  migrate::WriteProxyCounters least_;
  migrate::WriteProxyCounters most_;
};

}  // namespace graphdb::sim
