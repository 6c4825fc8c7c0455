#include "sim/oracles/claim_watch.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"
#include "proto/shard.pb.h"
#include "sim/oracles/quiet_engine.h"

namespace graphdb::sim {
namespace {

constexpr Duration kClaimPeriod = Duration::Milliseconds(250);
constexpr Duration kWrongForMax = Duration::Seconds(5);
constexpr int64_t kAsksOneNodeForMs = 8000;

// Carries a doubt over from the last look, and returns whether it has lasted too long.
template <typename Key>
bool HasLasted(const Key& key, Duration now, const std::map<Key, Duration>& before,
               std::map<Key, Duration>* after) {
  const auto found = before.find(key);
  const Duration since = found == before.end() ? now : found->second;
  after->emplace(key, since);
  return now - since > kWrongForMax;
}

Violation FalseClaim(const std::string& what, const v1::GroupHealth& shown) {
  const ShardId group(static_cast<uint16_t>(shown.group()));
  return {"claims",
          absl::StrCat(GroupName(group), ": ", what, "\n    reported: ", shown.ShortDebugString()),
          {.groups = {group}}};
}

// The nodes of a migration's source have other names than the world gives them.
v1::ClusterHealth WithWorldNames(v1::ClusterHealth health,
                                 const std::vector<cluster::PeerSpec>& peers) {
  std::map<std::string, std::string> names;
  for (uint32_t n = 0; n < peers.size(); ++n) names[peers[n].name] = NodeName(NodeId(n));
  for (v1::NodeDuty& duty : *health.mutable_nodes()) duty.set_node(names[duty.node()]);
  for (v1::GroupHealth& group : *health.mutable_groups()) {
    group.set_leader(names[group.leader()]);
    for (std::string& name : *group.mutable_current()) name = names[name];
  }
  return health;
}

bool IsCalledAvailable(const v1::GroupHealth& shown) {
  return shown.state() == v1::GroupHealth::WHOLE || shown.state() == v1::GroupHealth::SHORT;
}

bool IsCalledCurrent(const v1::GroupHealth& shown, NodeId node) {
  return absl::c_linear_search(shown.current(), NodeName(node));
}

// Requires that the list of current replicas is true. `leader` is null if there is none.
MaybeViolation CheckDuties(const v1::ClusterHealth& health, const v1::GroupHealth& shown,
                           const ReplicaView* leader) {
  for (const v1::NodeDuty& duty : health.nodes()) {
    const auto remains = [&](NodeId node) {
      return NodeName(node) != duty.node() && IsCalledCurrent(shown, node);
    };
    if (absl::c_linear_search(duty.needed_by(), shown.group())) continue;
    if (leader != nullptr && leader->quorum(remains)) continue;
    return FalseClaim(duty.node() + " may stop, although the group needs it", shown);
  }
  return std::nullopt;
}

MaybeViolation CheckGroupState(const World& world, const v1::Topology& topology,
                               const v1::GroupHealth& shown, const ReplicaView& leader) {
  if (IsCalledAvailable(shown) && !leader.quorum([&](NodeId node) { return world.Up(node); })) {
    return FalseClaim("it is called available, but has no majority", shown);
  }
  if (shown.state() != v1::GroupHealth::WHOLE) return std::nullopt;
  const auto group = static_cast<int>(shown.group());
  const int placed = group < topology.shards_size() ? topology.shards(group).nodes_size() : 0;
  const int wanted = std::max(placed, static_cast<int>(leader.voters));
  if (shown.current_size() >= wanted) return std::nullopt;
  return FalseClaim(absl::StrCat("it is called whole, but should have ", wanted, " replicas"),
                    shown);
}

}  // namespace

const cluster::Node* ClaimWatch::AwakeNode(NodeId id) const {
  return world_.Awake(id) ? world_.program(id)->cluster_node() : nullptr;
}

// Whether nothing reaches the node, and its own vote is no majority of the meta group.
bool ClaimWatch::IsAlone(NodeId id) const {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId peer(n);
    if (peer == id) continue;
    if (world_.fabric().HoldsBack(peer, id)) return false;
    if (world_.Up(peer) && !world_.fabric().IsCut(peer, id)) return false;
  }
  bool alone = true;
  world_.VisitReplicas(id, [&](const ReplicaView& view) {
    if (view.group == kMetaGroup) alone = !view.quorum([id](NodeId node) { return node == id; });
  });
  return alone;
}

MaybeViolation ClaimWatch::CheckReadiness(Doubts* doubts) const {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId id(n);
    const cluster::Node* const node = AwakeNode(id);
    if (node == nullptr || !IsAlone(id) || !node->WhyNotReady().empty()) continue;
    if (!HasLasted(id, world_.now(), doubts_.ready, &doubts->ready)) continue;
    return Violation{"claims", NodeName(id) + " is ready, but hears no peer", {.nodes = {id}}};
  }
  return std::nullopt;
}

MaybeViolation ClaimWatch::CheckCurrent(const v1::GroupHealth& shown, const ReplicaView& leader,
                                        Doubts* doubts) const {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId id(n);
    if (!IsCalledCurrent(shown, id)) continue;
    LogIndex durable;
    bool exists = false;
    world_.VisitReplicas(id, [&](const ReplicaView& view) {
      if (view.group != leader.group) return;
      exists = true;
      durable = view.durable;
    });
    if (!exists || (leader.voting_nodes >> n & 1) == 0) {
      return FalseClaim(NodeName(id) + " is called current, but has no voting replica", shown);
    }
    const std::tuple replica(id, leader.group, durable, leader.term);
    if (durable < leader.commit &&
        HasLasted(replica, world_.now(), doubts_.current, &doubts->current)) {
      return FalseClaim(NodeName(id) + " is called current, but its log does not advance", shown);
    }
  }
  return std::nullopt;
}

MaybeViolation ClaimWatch::CheckHealth(NodeId asked, Doubts* doubts) const {
  const cluster::Node* const gateway = AwakeNode(asked);
  if (gateway == nullptr || !gateway->ready()) return std::nullopt;
  std::vector<const cluster::Node*> answering;
  std::deque<QuietEngine> engines;
  std::map<std::string, NodeId> named;
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId id(n);
    const SimFabric& fabric = world_.fabric();
    if (AwakeNode(id) == nullptr || fabric.IsCut(asked, id) || fabric.IsCut(id, asked)) continue;
    answering.push_back(AwakeNode(id));
    engines.emplace_back(world_, id);
    named[NodeName(id)] = id;
  }
  const v1::ClusterHealth health =
      WithWorldNames(gateway->HealthAmong(answering), gateway->peers());
  const v1::Topology& topology = gateway->memory().meta.topology();
  for (const v1::GroupHealth& shown : health.groups()) {
    MaybeViolation found;
    bool led = false;
    const auto check = [&](const ReplicaView& leader) {
      if (leader.group.value() != shown.group() || !leader.is_leader) return;
      led = true;
      found = CheckCurrent(shown, leader, doubts);
      if (!found) found = CheckGroupState(world_, topology, shown, leader);
      if (!found) found = CheckDuties(health, shown, &leader);
    };
    if (named.contains(shown.leader())) world_.VisitReplicas(named.at(shown.leader()), check);
    if (!led && (IsCalledAvailable(shown) || !shown.leader().empty())) {
      return FalseClaim("it lacks the leader that is reported", shown);
    }
    if (!led) found = CheckDuties(health, shown, nullptr);
    if (found) return found;
  }
  return std::nullopt;
}

MaybeViolation ClaimWatch::Look() {
  if (world_.now() < next_look_) return std::nullopt;
  next_look_ = world_.now() + kClaimPeriod;
  const uint64_t turn = world_.options().seed + world_.now().milliseconds() / kAsksOneNodeForMs;
  Doubts doubts;
  MaybeViolation found = CheckReadiness(&doubts);
  const NodeId asked(static_cast<uint32_t>(turn % world_.options().nodes));
  if (!found) found = CheckHealth(asked, &doubts);
  doubts_ = std::move(doubts);
  return found;
}

}  // namespace graphdb::sim
