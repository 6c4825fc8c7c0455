// ServedDeployment: the processes behind the port of `graphdb-sim serve`. A write proxy stands in
// front of a cluster of three nodes, which has taken over from a single node in a live migration.
// The migration is never finalized, so that the primary can change at any time.
//
// The nodes have the server's default limits, not the small ones of other runs.
//
// With the proxy, one port survives the loss of any node. A driver's choice among nodes is
// therefore not tested.
//
// Deterministic thread only. A call that returns false has ended the run.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/client/operator.h"
#include "sim/deployment/deployment.h"
#include "sim/deployment/proxies.h"
#include "sim/deployment/remote_network.h"
#include "sim/model/committed_state.h"
#include "sim/serve/fault_deck.h"
#include "sim/serve/input.h"

namespace graphdb::sim {

class ServedDeployment {
 public:
  // `say` receives a sentence whenever a fault ends or the primary changes.
  ServedDeployment(const ServeSettings& settings, std::function<void(const std::string&)> say);
  ~ServedDeployment();

  // Steps until the cluster is the primary and the proxy runs. `snapshot` may be empty.
  bool Start(absl::string_view snapshot);
  // Ends the faults, and compares the replicas and the two sides.
  bool CheckAtRest();

  Deployment& deployment() { return deployment_; }
  migrate::WriteProxy& proxy() { return proxy_->proxy; }
  Life proxy_life() { return deployment_.outside().loop().LifeOf(ProxyActor(0)); }

  // Whether the last fault has ended.
  bool calm() const { return calm_; }
  // Begins a fault of the cluster within the time that a commit takes, and describes it. Requires
  // calm(). With `at_gateway`, it prefers a leader on which a transaction is open.
  std::string Strike(CommitFault fault, bool at_gateway);
  // Whether the last fault has taken effect.
  bool has_struck() const { return has_struck_; }

 private:
  Deployment::Setup SetupOf(Side side, const ServeSettings& settings);
  bool RunCommand(const v1::ClientRequest& command);
  ShardId ChooseShard(bool at_gateway);
  void RollBackAndCutOver();
  void PlayAndEnd(FaultAction fault, FaultKind end, std::string ended);
  bool CompareSides();

  const std::function<void(const std::string&)> say_;
  Random random_;
  CommittedState source_;
  CommittedState cluster_;
  Deployment deployment_;
  RemoteNetwork network_;
  Operator operator_{deployment_, kFirstTerminal, &network_};
  std::optional<ProxyProcess> proxy_;
  bool calm_ = true;
  bool has_struck_ = false;
};

}  // namespace graphdb::sim
