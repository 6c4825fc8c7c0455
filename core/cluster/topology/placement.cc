#include "core/cluster/topology/placement.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {
namespace {

using Nodes = std::vector<uint32_t>;

class Layout {
 public:
  Layout(const std::vector<NodeId>& eligible, const v1::Topology& topology,
         const std::set<NodeId>& down = {}) {
    std::map<std::string, uint32_t> named;
    for (const NodeId node : eligible) {
      const uint32_t number = node.value();
      const std::string& zone = topology.members(static_cast<int>(number)).zone();
      const bool alone = zone.empty() || GRAPHDB_MUTANT("rule-P5.zones-constrain");
      zones_[number] = alone ? number : named.emplace(zone, number).first->second;
      replicas_[number] = 0;
      if (!down.contains(node)) takers_.push_back(number);
    }
    for (const v1::Placement& placement : topology.shards()) {
      Nodes& nodes = shards_.emplace_back();
      for (const uint32_t node : placement.nodes()) {
        if (replicas_.contains(node)) Add(node, &nodes);
      }
    }
    absl::c_sort(takers_);
  }

  // Returns false if a shard needs another replica that no node can take.
  bool Resize(size_t copies) {
    copies = std::min(copies, replicas_.size());
    for (Nodes& nodes : shards_) {
      while (nodes.size() < copies) {
        if (!HasTaker(nodes)) return false;
        Add(EmptiestWithout(nodes), &nodes);
      }
      while (nodes.size() > copies) {
        const auto fullest = std::max_element(nodes.begin() + 1, nodes.end(), ByLoad{this, nodes});
        --replicas_[*fullest];
        nodes.erase(fullest);
      }
      while (!IsSpread(nodes)) {  // each move lowers the sum of the squares of the zones' counts
        const auto crowded = std::max_element(nodes.rbegin(), nodes.rend(), ByLoad{this, nodes});
        Move(&*crowded, EmptiestWithout(nodes));
      }
    }
    return true;
  }

  void EvenOutReplicas() {
    for (bool moved = true; moved;) {  // each move lowers the sum of the squares of the counts
      moved = false;
      Pairs blocked;
      while (const auto pair = MostUneven(blocked)) {
        uint32_t* const replica = Movable(pair->first, pair->second);
        if (replica == nullptr) {
          blocked.insert(*pair);
        } else {
          Move(replica, pair->second);
          moved = true;
        }
      }
    }
  }

  size_t CountCrowded() const {
    return static_cast<size_t>(
        absl::c_count_if(shards_, [this](const Nodes& nodes) { return !IsSpread(nodes); }));
  }

  NodeId NextNodeFor(int shard) const {
    const Nodes& nodes = shards_[static_cast<size_t>(shard)];
    return HasTaker(nodes) ? NodeId(EmptiestWithout(nodes)) : kNoNode;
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
  using Pair = std::pair<uint32_t, uint32_t>;  // the node that gives a replica, and the taker
  using Pairs = std::set<Pair>;

  // Orders nodes by the replicas of one shard in their zones, and then by all their own replicas.
  struct ByLoad {
    bool operator()(uint32_t a, uint32_t b) const {
      return std::pair(layout->InZoneOf(a, nodes), layout->replicas_.at(a)) <
             std::pair(layout->InZoneOf(b, nodes), layout->replicas_.at(b));
    }
    const Layout* layout;
    const Nodes& nodes;
  };

  int64_t InZoneOf(uint32_t node, const Nodes& nodes) const {
    const uint32_t zone = zones_.at(node);
    return absl::c_count_if(nodes, [&](uint32_t other) { return zones_.at(other) == zone; });
  }

  bool IsSpread(const Nodes& nodes) const {
    int64_t most = 0;
    for (const uint32_t node : nodes) most = std::max(most, InZoneOf(node, nodes));
    return most < 2 || !HasTaker(nodes) || most < InZoneOf(EmptiestWithout(nodes), nodes) + 2;
  }

  std::optional<Pair> MostUneven(const Pairs& blocked) const {
    std::vector<std::pair<size_t, uint32_t>> loads;
    for (const auto& [node, count] : replicas_) loads.emplace_back(count, node);
    absl::c_sort(loads);
    for (auto from = loads.rbegin(); from != loads.rend(); ++from) {
      for (auto to = loads.begin(); to->first + 1 < from->first; ++to) {
        if (!absl::c_linear_search(takers_, to->second)) continue;
        if (!blocked.contains({from->second, to->second})) return Pair(from->second, to->second);
      }
    }
    return std::nullopt;
  }

  // A replica whose move leaves its shard as well spread, preferably not a leader; or null.
  uint32_t* Movable(uint32_t from, uint32_t to) {
    uint32_t* movable = nullptr;
    for (Nodes& nodes : shards_) {
      const auto held = absl::c_find(nodes, from);
      if (held == nodes.end() || absl::c_linear_search(nodes, to)) continue;
      if (zones_[from] != zones_[to] && InZoneOf(to, nodes) >= InZoneOf(from, nodes)) continue;
      movable = &*held;
      if (held != nodes.begin()) break;
    }
    return movable;
  }

  void Move(uint32_t* replica, uint32_t to) {
    --replicas_[std::exchange(*replica, to)];
    ++replicas_[to];
  }

  void Add(uint32_t node, Nodes* nodes) {
    nodes->push_back(node);
    ++replicas_[node];
  }

  bool HasTaker(const Nodes& nodes) const {
    return absl::c_any_of(takers_,
                          [&](uint32_t node) { return !absl::c_linear_search(nodes, node); });
  }

  // Requires HasTaker(nodes).
  uint32_t EmptiestWithout(const Nodes& nodes) const {
    Nodes others;
    for (const uint32_t node : takers_) {
      if (!absl::c_linear_search(nodes, node)) others.push_back(node);
    }
    return *absl::c_min_element(others, ByLoad{this, nodes});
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
  std::map<uint32_t, uint32_t> zones_;   // likewise: the first node of its zone
  Nodes takers_;                         // the eligible nodes that may receive replicas
};

bool IsActive(const v1::MetaStateView& meta, uint32_t node) {
  return meta.topology().members(static_cast<int>(node)).standing() == v1::Member::ACTIVE;
}

// A program below cluster version 7 would promote the others again.
size_t MetaVotersMax(const v1::MetaStateView& meta) {
  const uint32_t factor = meta.topology().replication_factor();
  if (factor == 0 || !meta.formed() || !shard::FeaturesOf(meta).unique_keys) {
    return SIZE_MAX;
  }
  return std::max<size_t>(kMetaVoters, factor);
}

// The active members that should vote in the meta group.
std::set<uint32_t> MetaVoters(const v1::MetaStateView& meta) {
  // Each with the number of members before it in its zone, and its place among all.
  std::vector<std::tuple<size_t, size_t, uint32_t>> order;
  std::map<std::string, size_t> in_zone;
  for (const v1::MetaMember& member : meta.members()) {
    if (!IsActive(meta, member.node())) continue;
    const std::string& zone = meta.topology().members(static_cast<int>(member.node())).zone();
    order.emplace_back(in_zone[zone]++, order.size(), member.node());
  }
  size_t count = std::min(order.size(), MetaVotersMax(meta));
  if (!in_zone.contains("") && MetaVotersMax(meta) != SIZE_MAX &&
      !GRAPHDB_MUTANT("rule-P5.meta-voters")) {
    absl::c_sort(order);
    size_t safe = count;
    while (safe > 0 && safe - (std::get<0>(order[safe - 1]) + 1) < MajorityOf(safe)) --safe;
    if (safe > 0) count = safe;
  }
  std::set<uint32_t> voters;
  for (size_t i = 0; i < count; ++i) voters.insert(std::get<2>(order[i]));
  return voters;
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
  (void)RebalanceAround({}, eligible, even_out, topology);  // it fails only for nodes that are down
}

bool RebalanceAround(const std::set<NodeId>& down, const std::vector<NodeId>& eligible,
                     bool even_out, v1::Topology* topology) {
  Layout layout(eligible, *topology, down);
  const uint32_t factor = topology->replication_factor();
  if (!layout.Resize(factor == 0 ? eligible.size() : factor)) return false;
  if (even_out) layout.EvenOutReplicas();
  layout.EvenOutLeaders();
  layout.Store(topology);
  return true;
}

size_t CountCrowded(const std::vector<NodeId>& eligible, const v1::Topology& topology,
                    const std::set<NodeId>& down) {
  return Layout(eligible, topology, down).CountCrowded();
}

NodeId NextNodeFor(const std::vector<NodeId>& eligible, const v1::Topology& topology, int shard) {
  return Layout(eligible, topology).NextNodeFor(shard);
}

WantedReplicas Wanted(ShardId group, const v1::MetaStateView& meta) {
  WantedReplicas wanted;
  if (group == kMetaGroup) {
    const std::set<uint32_t> voters = MetaVoters(meta);
    for (const v1::MetaMember& member : meta.members()) {
      raft::MemberSet& set = voters.contains(member.node()) ? wanted.voters : wanted.learners;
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
