// StrayProxy: a write proxy that was given the cluster's addresses by mistake. Its source is an
// unrelated database, of which there is only a stand-in here, and it has one client that reads.
// Every answer that this client gets must come from the unrelated database.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/deployment/proxies.h"

namespace graphdb::sim {

class StrayProxy final : private env::Remote {
 public:
  StrayProxy(Deployment& deployment, RemoteNetwork& network)
      : deployment_(deployment), network_(network) {}
  ~StrayProxy() override;

  // The client reads until the faults end.
  void Start();

 private:
  void Call(env::RemoteCall call) override;
  void Read();

  Deployment& deployment_;
  RemoteNetwork& network_;
  std::unique_ptr<ProxyProcess> process_;
};

}  // namespace graphdb::sim
