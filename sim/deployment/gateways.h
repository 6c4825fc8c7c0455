// Gateways: the addresses in a client's configuration, and the way to them. They are the nodes of
// one database, or any hosts of a RemoteNetwork, such as the write proxies. A gateway is named by
// its place in the list. The object is a value, and what it refers to must outlive it.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "sim/deployment/remote_network.h"

namespace graphdb::sim {

class Gateways {
 public:
  using Server = std::function<void(v1::ClientRequest, Program::Reply, Program::Backlog)>;

  explicit Gateways(World& world);
  Gateways(RemoteNetwork& network, std::vector<Host> hosts)
      : world_(&network.deployment().outside()), network_(&network), hosts_(std::move(hosts)) {}

  // The world in which the client runs.
  World& world() const { return *world_; }
  uint32_t size() const { return static_cast<uint32_t>(hosts_.size()); }
  Host host(NodeId gateway) const { return hosts_[gateway.value()]; }
  // Of the database that takes the writes.
  uint32_t shards() const;
  bool Up(NodeId gateway) const {
    return network_ == nullptr ? world_->Up(gateway) : network_->IsUp(host(gateway));
  }
  // Whether it has a fault that outlasts the end of the faults, and those have ended.
  bool Lost(NodeId gateway) const {
    return network_ == nullptr && !world_->faults_on() && world_->Faulty(gateway);
  }
  // Adds the address if it is new. The result is unset if no server has it.
  std::optional<NodeId> Learn(const std::string& address);

  // As World::Call.
  void Call(uint32_t client, NodeId gateway, const v1::ClientRequest& request, bool write,
            World::Done done, World::Done begun = nullptr) const;
  // What the Bolt port of a running gateway calls. Over a network, only proxies have such a port.
  Server ServerOf(NodeId gateway) const;

 private:
  World* world_;
  RemoteNetwork* network_ = nullptr;
  std::vector<Host> hosts_;
};

}  // namespace graphdb::sim
