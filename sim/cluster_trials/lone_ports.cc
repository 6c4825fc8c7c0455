#include "sim/cluster_trials/lone_ports.h"

#include "core/base/check.h"

namespace graphdb::sim {

LonePorts::LonePorts(uint64_t seed, uint32_t peers) : loop(seed) {
  for (uint32_t node = 0; node < peers; ++node) {
    const std::string name = NameOfNode(node);
    options.peers.push_back({name, name + ":1", name + ":2"});
  }
  options.self = NodeId(0);
  options.num_shards = identity.num_shards = 2;
  identity.state = cluster::Identity::State::kMember;
  identity.store = StoreId(100);
  identity.node = NameOfNode(0);
  identity.cluster_id = "0123456789abcdef";
}

bool LonePorts::Settle() {
  constexpr int kEventsMax = 50'000;
  for (int events = 0; events < kEventsMax; ++events) {
    if (!loop.RunOne()) return true;
  }
  return false;
}

void LonePorts::Send(NodeId to, std::string bytes) {
  v1::PeerMessage message;
  GRAPHDB_CHECK(message.ParseFromString(bytes));
  if (on_send != nullptr) return on_send(to.value(), message);
  sent.emplace_back(to.value(), std::move(message));
}

}  // namespace graphdb::sim
