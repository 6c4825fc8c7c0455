#include "core/cluster/topology/placement.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {
namespace {

using Nodes = std::vector<uint32_t>;

class Layout {
 public:
  Layout(const std::vector<NodeId>& eligible, const v1::Topology& topology) {
    for (const NodeId node : eligible) replicas_[node.value()] = 0;
    for (const v1::Placement& placement : topology.shards()) {
      Nodes& nodes = shards_.emplace_back();
      for (const uint32_t node : placement.nodes()) {
        if (replicas_.contains(node)) Add(node, &nodes);
      }
    }
  }

  void Resize(size_t copies) {
    copies = std::min(copies, replicas_.size());
    for (Nodes& nodes : shards_) {
      while (nodes.size() < copies) Add(EmptiestWithout(nodes), &nodes);
      while (nodes.size() > copies) {
        const auto fullest = std::max_element(nodes.begin() + 1, nodes.end(), ByReplicas(*this));
        --replicas_[*fullest];
        nodes.erase(fullest);
      }
    }
  }

  void EvenOutReplicas() {
    const auto fewer = [](const auto& a, const auto& b) { return a.second < b.second; };
    for (;;) {  // each move lowers the sum of the squares of the counts
      const auto [to, from] = std::minmax_element(replicas_.begin(), replicas_.end(), fewer);
      if (from->second <= to->second + 1) return;
      uint32_t* moved = nullptr;
      for (Nodes& nodes : shards_) {
        const auto held = absl::c_find(nodes, from->first);
        if (held == nodes.end() || absl::c_linear_search(nodes, to->first)) continue;
        moved = &*held;
        if (held != nodes.begin()) break;
      }
      *moved = to->first;
      --from->second;
      ++to->second;
    }
  }

  void EvenOutLeaders() {
    for (bool moved = true; moved;) {  // each shift lowers the sum of the squares of the counts
      moved = false;
      for (const auto& [node, count] : replicas_) moved = ShiftLeaderFrom(node) || moved;
    }
  }

  void Store(v1::Topology* topology) const {
    topology->clear_shards();
    for (const Nodes& nodes : shards_) {
      topology->add_shards()->mutable_nodes()->Assign(nodes.begin(), nodes.end());
    }
  }

 private:
  struct ByReplicas {
    explicit ByReplicas(const Layout& layout) : replicas(&layout.replicas_) {}
    bool operator()(uint32_t a, uint32_t b) const { return replicas->at(a) < replicas->at(b); }
    const std::map<uint32_t, size_t>* replicas;
  };

  void Add(uint32_t node, Nodes* nodes) {
    nodes->push_back(node);
    ++replicas_[node];
  }

  uint32_t EmptiestWithout(const Nodes& nodes) const {
    Nodes others;
    for (const auto& [node, count] : replicas_) {
      if (!absl::c_linear_search(nodes, node)) others.push_back(node);
    }
    return *absl::c_min_element(others, ByReplicas(*this));
  }

  // Searches breadth first for a chain of shards that passes one leadership from `start` to a node
  // with at least two fewer.
  bool ShiftLeaderFrom(uint32_t start) {
    std::map<uint32_t, std::vector<Nodes*>> led;
    for (Nodes& nodes : shards_) led[nodes.front()].push_back(&nodes);
    std::map<uint32_t, Nodes*> reached_by = {{start, nullptr}};
    Nodes queue = {start};
    for (size_t next = 0; next < queue.size(); ++next) {
      uint32_t node = queue[next];
      if (led[node].size() + 2 <= led[start].size()) {
        while (node != start) {
          Nodes& nodes = *reached_by[node];
          const uint32_t former = nodes.front();
          std::iter_swap(nodes.begin(), absl::c_find(nodes, node));
          node = former;
        }
        return true;
      }
      for (Nodes* const nodes : led[node]) {
        for (const uint32_t other : *nodes) {
          if (reached_by.emplace(other, nodes).second) queue.push_back(other);
        }
      }
    }
    return false;
  }

  std::vector<Nodes> shards_;
  std::map<uint32_t, size_t> replicas_;  // by eligible node
};

bool IsActive(const v1::MetaStateView& meta, uint32_t node) {
  return meta.topology().members(static_cast<int>(node)).standing() == v1::Member::ACTIVE;
}

// A program below cluster version 7 would promote the others again.
size_t MetaVotersMax(const v1::MetaStateView& meta) {
  const uint32_t factor = meta.topology().replication_factor();
  if (factor == 0 || !meta.formed() || meta.cluster_version() < shard::kKeysClusterVersion) {
    return SIZE_MAX;
  }
  return std::max<size_t>(kMetaVoters, factor);
}

}  // namespace

v1::Topology FirstTopology(const NodeOptions& options, uint32_t replication_factor) {
  v1::Topology topology;
  topology.set_revision(1);
  topology.set_replication_factor(replication_factor);
  std::vector<NodeId> nodes;
  for (const PeerSpec& peer : options.peers) {
    nodes.emplace_back(static_cast<uint32_t>(nodes.size()));
    v1::Member* const member = topology.add_members();
    member->set_name(peer.name);
    member->set_raft_address(peer.raft_address);
    member->set_client_address(peer.client_address);
  }
  const auto count = static_cast<uint32_t>(nodes.size());
  const uint32_t copies = replication_factor == 0 ? count : std::min(replication_factor, count);
  for (uint32_t shard = 0; shard < options.num_shards; ++shard) {
    v1::Placement* const placement = topology.add_shards();
    for (uint32_t copy = 0; copy < copies; ++copy) placement->add_nodes((shard + copy) % count);
  }
  if (copies < count) Rebalance(nodes, /*even_out=*/true, &topology);
  return topology;
}

void Rebalance(const std::vector<NodeId>& eligible, bool even_out, v1::Topology* topology) {
  Layout layout(eligible, *topology);
  const uint32_t factor = topology->replication_factor();
  layout.Resize(factor == 0 ? eligible.size() : factor);
  if (even_out) layout.EvenOutReplicas();
  layout.EvenOutLeaders();
  layout.Store(topology);
}

WantedReplicas Wanted(ShardId group, const v1::MetaStateView& meta) {
  WantedReplicas wanted;
  if (group == kMetaGroup) {
    for (const v1::MetaMember& member : meta.members()) {
      const bool votes =
          IsActive(meta, member.node()) && wanted.voters.size() < MetaVotersMax(meta);
      raft::MemberSet& set = votes ? wanted.voters : wanted.learners;
      set[ReplicaId(member.store_id())] = NodeId(member.node());
    }
    return wanted;
  }
  size_t never_started = 0;
  for (const uint32_t node : meta.topology().shards(group.value()).nodes()) {
    if (const v1::MetaMember* const member = shard::FindMember(meta, NodeId(node))) {
      wanted.voters[ReplicaId(member->store_id())] = NodeId(node);
    } else if (AwaitsReplacement(meta, NodeId(node))) {
      wanted.complete = false;
    } else {
      ++never_started;
    }
  }
  // Other members stand in, so that a cluster forms with any majority of its nodes.
  for (const v1::MetaMember& member : meta.members()) {
    if (never_started == 0) break;
    if (!IsActive(meta, member.node())) continue;
    if (wanted.voters.emplace(ReplicaId(member.store_id()), NodeId(member.node())).second) {
      --never_started;
    }
  }
  return wanted;
}

size_t CountStandbys(const raft::Config& config, const v1::MetaStateView& meta) {
  if (!HasTopology(meta)) return 0;
  return static_cast<size_t>(
      absl::c_count_if(Wanted(kMetaGroup, meta).learners, [&](const auto& one) {
        return IsActive(meta, one.second.value()) && config.learners.count(one.first) > 0 &&
               !config.IsVoter(one.first);
      }));
}

NodeId PreferredLeader(ShardId group, const v1::MetaStateView& meta, size_t peers) {
  if (group != kMetaGroup) {
    return NodeId(HasTopology(meta) ? meta.topology().shards(group.value()).nodes(0)
                                    : static_cast<uint32_t>(group.value() % peers));
  }
  for (const v1::MetaMember& member : meta.members()) {
    if (!HasTopology(meta) || IsActive(meta, member.node())) return NodeId(member.node());
  }
  return kNoNode;
}

size_t VotersToServe(ShardId group, const v1::MetaStateView& meta, size_t peers) {
  if (meta.formed()) return 1;
  if (group == kMetaGroup || !HasTopology(meta)) return MajorityOf(peers);
  return MajorityOf(static_cast<size_t>(meta.topology().shards(group.value()).nodes_size()));
}

v1::MetaMember MemberOf(const NodeOptions& options, NodeId node, StoreId store) {
  const PeerSpec& peer = options.peers[node.value()];
  v1::MetaMember member;
  member.set_node(node.value());
  member.set_store_id(store.value());
  member.set_name(peer.name);
  member.set_raft_address(peer.raft_address);
  member.set_client_address(peer.client_address);
  return member;
}

void AddReplicas(const raft::MemberSet& members,
                 google::protobuf::RepeatedPtrField<v1::Replica>* replicas) {
  for (const auto& [store, node] : members) {
    v1::Replica* const replica = replicas->Add();
    replica->set_node(node.value());
    replica->set_store(store.value());
  }
}

bool IsRetired(const v1::MetaStateView& meta, NodeId node, ReplicaId replica) {
  const auto& members = meta.topology().members();
  return node.value() < static_cast<uint32_t>(members.size()) &&
         shard::IsRetired(members[static_cast<int>(node.value())], StoreId(replica.value()));
}

bool AwaitsReplacement(const v1::MetaStateView& meta, NodeId node) {
  const auto& members = meta.topology().members();
  if (node.value() >= static_cast<uint32_t>(members.size())) return false;
  const v1::Member& member = members[static_cast<int>(node.value())];
  return member.standing() != v1::Member::REMOVED && member.retired_stores_size() > 0 &&
         shard::FindMember(meta, node) == nullptr;
}

}  // namespace graphdb::cluster
