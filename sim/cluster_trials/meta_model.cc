#include "sim/cluster_trials/meta_model.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/shard/cluster_version.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kStoresPerGeneration = 100;

std::vector<uint32_t> Shuffled(const NodeNumbers& nodes, Random& rng) {
  std::vector<uint32_t> order(nodes.begin(), nodes.end());
  for (size_t left = order.size(); left > 1; --left) {
    std::swap(order[left - 1], order[rng.Below(left)]);
  }
  return order;
}

void DrawMembers(Random& rng, bool plain, MetaModel* meta) {
  const auto nodes = static_cast<uint32_t>(rng.Between(rng.Chance(1, 10) ? 1 : 3, plain ? 5 : 8));
  const uint64_t zones = rng.Chance(1, 2) ? 0 : rng.Between(2, 4);
  const bool all_zoned = rng.Chance(3, 4);
  const uint64_t kinds = rng.Chance(1, 2) ? 10 : 30;
  NodeNumbers joined;
  for (uint32_t node = 0; node < nodes; ++node) {
    v1::Member& member = *meta->topology().add_members();
    member.set_name(NameOfNode(node));
    member.set_raft_address(member.name() + ":1");
    member.set_client_address(member.name() + ":2");
    if (zones > 0 && (all_zoned || rng.Chance(2, 3))) {
      member.set_zone(absl::StrCat("z", rng.Below(zones)));
    }
    const uint64_t kind = plain || node == 0 ? kinds : rng.Below(kinds);
    if (kind <= 2) member.add_retired_stores(meta->StoreOf(node));
    if (kind == 0) member.set_standing(v1::Member::REMOVED);
    if (kind == 0) member.clear_zone();
    if (kind == 4 || kind == 5) member.set_standing(v1::Member::DRAINING);
    if (kind == 2 || kind > 3) joined.insert(node);
  }
  for (const uint32_t node : Shuffled(joined, rng)) meta->Join(node);
}

void DrawShard(Random& rng, bool plain, MetaModel* meta) {
  const uint32_t shard = meta->topology().shards_size();
  std::vector<uint32_t> nodes =
      Shuffled(meta->Where([meta](uint32_t node) { return meta->IsActive(node); }), rng);
  const uint32_t factor = meta->topology().replication_factor();
  if (factor != 0) nodes.resize(factor);
  meta->topology().add_shards()->mutable_nodes()->Assign(nodes.begin(), nodes.end());

  v1::ReplicaReport& report = *meta->state.add_replicas();
  report.set_shard(shard);
  const bool moves = !plain && rng.Chance(1, 3);
  for (const uint32_t node : meta->Listed()) {
    const bool votes = absl::c_linear_search(nodes, node) != (moves && rng.Chance(1, 4));
    const v1::Member& member = meta->member(node);
    if (!votes || (!meta->HasJoined(node) && member.retired_stores().empty())) continue;
    meta->AddReplicas({node}, report.mutable_voters());
    if (!member.retired_stores().empty() && (!meta->HasJoined(node) || rng.Chance(1, 4))) {
      report.mutable_voters()->rbegin()->set_store(member.retired_stores(0));
    }
  }
  if (report.voters().empty()) meta->AddReplicas({0}, report.mutable_voters());
}

}  // namespace

NodeNumbers Those(const NodeNumbers& nodes, NodeTest test) {
  NodeNumbers some;
  for (const uint32_t node : nodes) {
    if (test(node)) some.insert(node);
  }
  return some;
}

bool AreMost(const NodeNumbers& nodes, NodeTest test) {
  return 2 * static_cast<size_t>(absl::c_count_if(nodes, test)) > nodes.size();
}

std::string NameOfNode(uint32_t node) { return absl::StrCat("n", node); }

MetaModel::MetaModel(Random& rng, bool plain) {
  state.set_cluster_id("0123456789abcdef");
  state.set_cluster_key("key");
  state.set_cluster_version(shard::kNewestClusterVersion);
  state.set_num_shards(static_cast<uint32_t>(rng.Between(1, 4)));
  state.set_formed(true);
  topology().set_revision(5);
  DrawMembers(rng, plain, this);
  const size_t active = Where([this](uint32_t node) { return IsActive(node); }).size();
  const auto factor = static_cast<uint32_t>(rng.Chance(1, 2) ? 3 : rng.Below(7));
  topology().set_replication_factor(factor > active || rng.Chance(1, 8) ? 0 : factor);
  for (uint32_t shard = 0; shard < shards(); ++shard) DrawShard(rng, plain, this);
}

std::vector<ShardId> MetaModel::Groups() const {
  std::vector<ShardId> groups = {kMetaGroup};
  for (uint32_t shard = 0; shard < shards(); ++shard) {
    groups.emplace_back(static_cast<uint16_t>(shard));
  }
  return groups;
}

NodeNumbers MetaModel::Where(NodeTest test) const {
  NodeNumbers nodes;
  for (uint32_t node = 0; node < size(); ++node) {
    if (test(node)) nodes.insert(node);
  }
  return nodes;
}

NodeNumbers MetaModel::Listed() const {
  return Where([this](uint32_t node) { return member(node).standing() != v1::Member::REMOVED; });
}

bool MetaModel::HasJoined(uint32_t node) const {
  return absl::c_any_of(state.members(), [node](const auto& one) { return one.node() == node; });
}

bool MetaModel::AwaitsReplacement(uint32_t node) const {
  return member(node).standing() != v1::Member::REMOVED && !HasJoined(node) &&
         !member(node).retired_stores().empty();
}

bool MetaModel::IsPlaced(uint32_t node) const {
  return absl::c_any_of(topology().shards(), [node](const v1::Placement& placement) {
    return absl::c_linear_search(placement.nodes(), node);
  });
}

bool MetaModel::CanHold(uint32_t node) const {
  return IsActive(node) && (HasJoined(node) || (AwaitsReplacement(node) && IsPlaced(node)));
}

uint64_t MetaModel::StoreOf(uint32_t node) const {
  return kStoresPerGeneration * (member(node).retired_stores_size() + 1) + node;
}

NodeNumbers MetaModel::Placed(uint32_t shard) const {
  const auto& nodes = topology().shards(shard).nodes();
  return {nodes.begin(), nodes.end()};
}

NodeNumbers MetaModel::Voters(uint32_t shard) const {
  NodeNumbers nodes;
  for (const v1::Replica& voter : state.replicas(shard).voters()) nodes.insert(voter.node());
  return nodes;
}

size_t MetaModel::InZoneOf(uint32_t node, const NodeNumbers& nodes) const {
  const std::string& zone = member(node).zone();
  return absl::c_count_if(nodes, [&](uint32_t other) {
    return other == node || (!zone.empty() && member(other).zone() == zone);
  });
}

bool MetaModel::IsSpread(const NodeNumbers& holders, const NodeNumbers& takers) const {
  size_t most = 0;
  for (const uint32_t node : holders) most = std::max(most, InZoneOf(node, holders));
  return absl::c_all_of(takers, [&](uint32_t node) {
    return holders.contains(node) || InZoneOf(node, holders) + 2 > most;
  });
}

void MetaModel::Join(uint32_t node) {
  v1::MetaMember& joined = *state.add_members();
  joined.set_node(node);
  joined.set_name(member(node).name());
  joined.set_store_id(StoreOf(node));
  joined.set_has_key(true);
}

void MetaModel::AddReplicas(const NodeNumbers& nodes,
                            google::protobuf::RepeatedPtrField<v1::Replica>* replicas) const {
  for (const uint32_t node : nodes) {
    v1::Replica& replica = *replicas->Add();
    replica.set_node(node);
    replica.set_store(StoreOf(node));
  }
}

}  // namespace graphdb::sim
