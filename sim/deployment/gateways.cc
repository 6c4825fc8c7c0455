#include "sim/deployment/gateways.h"

#include "absl/algorithm/container.h"
#include "core/base/check.h"

namespace graphdb::sim {

Gateways::Gateways(World& world) : world_(&world), hosts_(world.options().nodes) {
  for (uint32_t n = 0; n < size(); ++n) hosts_[n] = Host::Node(Side::kCluster, n);
}

uint32_t Gateways::shards() const {
  if (network_ == nullptr) return world_->options().shards;
  return network_->deployment().world(network_->deployment().primary()).options().shards;
}

std::optional<NodeId> Gateways::Learn(const std::string& address) {
  const std::optional<Host> named = network_ == nullptr ? std::nullopt : network_->HostAt(address);
  if (!named) return std::nullopt;
  const auto place = static_cast<uint32_t>(absl::c_find(hosts_, *named) - hosts_.begin());
  if (place == size()) hosts_.push_back(*named);
  return NodeId(place);
}

void Gateways::Call(uint32_t client, NodeId gateway, const v1::ClientRequest& request, bool write,
                    World::Done done, World::Done begun) const {
  if (network_ == nullptr) {
    return world_->Call(client, gateway, request, write, std::move(done), std::move(begun));
  }
  constexpr Duration kAfterTheClientGivesUp = Duration::Seconds(1);
  world_->ClientLife(client);
  auto ended = [done = std::move(done)](const absl::Status& status, bool sent,
                                        v1::ClientResponse response) mutable {
    const auto failure = sent ? CallResult::Kind::kBroken : CallResult::Kind::kRefused;
    done({status.ok() ? CallResult::Kind::kAnswered : failure, std::move(response)});
  };
  network_->Ask({Host::Kind::kClient, client}, host(gateway), request,
                Duration::Milliseconds(request.timeout_ms()) + kAfterTheClientGivesUp,
                std::move(ended), std::move(begun));
}

Gateways::Server Gateways::ServerOf(NodeId gateway) const {
  if (network_ == nullptr) return std::bind_front(&Program::HandleStream, world_->program(gateway));
  GRAPHDB_CHECK(host(gateway).kind == Host::Kind::kProxy);
  return std::bind_front(network_->proxy_handler(), host(gateway).number);
}

}  // namespace graphdb::sim
