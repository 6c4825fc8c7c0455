#include "sim/procedures/drills/health_oracle.h"

#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/node/node.h"

namespace graphdb::sim {
namespace {

uint64_t MaskOf(NodeId node) { return uint64_t{1} << node.value(); }

template <typename Names>
uint64_t MaskOfNames(const Names& names, const std::vector<NodeId>& nodes) {
  uint64_t mask = 0;
  for (const NodeId node : nodes) {
    if (absl::c_linear_search(names, NodeName(node))) mask |= MaskOf(node);
  }
  return mask;
}

bool IsCalledDispensable(const v1::ClusterHealth& health, NodeId node) {
  return absl::c_any_of(health.nodes(), [node](const v1::NodeDuty& duty) {
    return duty.node() == NodeName(node) && duty.needed_by().empty();
  });
}

Violation WrongHealth(const std::string& what, const v1::ClusterHealth& health, Clue clue = {}) {
  return {"", absl::StrCat(what, "\n    reported: ", health.ShortDebugString()), std::move(clue)};
}

}  // namespace

std::string WhyNotReady(World& world, NodeId node) {
  return world.Up(node) ? world.program(node)->cluster_node()->WhyNotReady() : "it is down";
}

bool HealthOracle::Group::HasMajorityWithout(uint64_t nodes) const {
  return 2 * std::popcount(voters & holders & ~nodes) > std::popcount(voters);
}

const HealthOracle::Groups& HealthOracle::Look() {
  for (auto& [id, group] : groups_) group.holders = group.known_voters = 0;
  for (const NodeId node : console_.nodes()) {
    console_.world().VisitReplicas(node, [&](const ReplicaView& view) {
      if (view.applied == LogIndex(0)) return;
      Group& group = groups_[view.group];
      group.holders |= MaskOf(node);
      if (group.known_voters == 0 || view.config_epoch > group.known_epoch) {
        group.known_epoch = view.config_epoch;
        group.known_voters = view.voting_nodes;
      }
      if (group.voters != 0 && view.config_epoch <= group.epoch) return;
      group.epoch = view.config_epoch;
      group.voters = view.voting_nodes;
      group.joint = view.voters == 0;
    });
  }
  return groups_;
}

bool HealthOracle::AllSurvive(uint64_t nodes) const {
  return absl::c_all_of(groups_, [nodes](const auto& group) {
    return group.second.joint || group.second.HasMajorityWithout(nodes);
  });
}

uint64_t HealthOracle::NodesOfZone(const v1::ZoneStatus& zone) const {
  uint64_t mask = 0;
  for (const NodeId node : console_.nodes()) {
    if (console_.world().config_changes(node).zone == zone.name()) mask |= MaskOf(node);
  }
  return mask;
}

v1::ClusterHealth HealthOracle::Ask() {
  return console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status().health();
}

MaybeViolation HealthOracle::Overstatement(const v1::ClusterHealth& health) const {
  for (const v1::GroupHealth& shown : health.groups()) {
    const ShardId id(static_cast<uint16_t>(shown.group()));
    const Group& group = groups_.at(id);
    if ((MaskOfNames(shown.current(), console_.nodes()) & ~group.holders) != 0) {
      return WrongHealth("a replica of " + GroupName(id) + " is called current, but is not there",
                         health, {.groups = {id}});
    }
    const bool serves =
        shown.state() == v1::GroupHealth::WHOLE || shown.state() == v1::GroupHealth::SHORT;
    if (serves && !group.joint && !group.HasMajorityWithout(0)) {
      return WrongHealth(GroupName(id) + " is called available, but has no majority", health,
                         {.groups = {id}});
    }
  }
  for (const NodeId node : console_.nodes()) {
    if (!IsCalledDispensable(health, node) || AllSurvive(MaskOf(node))) continue;
    return WrongHealth(NodeName(node) + " may stop, although a group needs it for its majority",
                       health, {.nodes = {node}});
  }
  return std::nullopt;
}

MaybeViolation HealthOracle::Inexactness(const v1::ClusterHealth& health) const {
  if (health.groups_size() != static_cast<int>(groups_.size())) {
    return WrongHealth("the health does not list every group", health);
  }
  bool whole = true;
  for (const v1::GroupHealth& shown : health.groups()) {
    const ShardId id(static_cast<uint16_t>(shown.group()));
    const Group& group = groups_.at(id);
    const uint64_t shown_down = MaskOfNames(shown.down(), console_.nodes());
    uint64_t down = group.voters & ~group.holders;
    // The newest config may have died with all its voters, while removed replicas survive.
    if (shown_down != down && group.known_voters != 0) down = group.known_voters & ~group.holders;
    auto state = down == 0 ? v1::GroupHealth::WHOLE : v1::GroupHealth::SHORT;
    if (!group.HasMajorityWithout(0)) state = v1::GroupHealth::NO_MAJORITY;
    whole = whole && down == 0;
    if (shown.state() == state && shown_down == down) continue;
    return WrongHealth(absl::StrCat(GroupName(id), " is not reported as ",
                                    v1::GroupHealth::State_Name(state), " with its dead voters"),
                       health, {.groups = {id}});
  }
  for (const NodeId node : console_.nodes()) {
    if (IsCalledDispensable(health, node) == AllSurvive(MaskOf(node))) continue;
    return WrongHealth("whether " + NodeName(node) + " may stop is misjudged", health,
                       {.nodes = {node}});
  }
  for (const v1::ZoneStatus& zone : health.zones()) {
    if (zone.groups_lost().empty() == AllSurvive(NodesOfZone(zone))) continue;
    return WrongHealth("whether " + zone.name() + " may fail is misjudged", health);
  }
  const std::string advice = absl::StrJoin(health.remedies(), " ");
  if (health.problems().empty() != whole || advice.empty() != whole ||
      absl::StrContains(advice, "cluster recover") == AllSurvive(0)) {
    return WrongHealth("the problems or the remedies do not fit the outage", health);
  }
  return std::nullopt;
}

void HealthOracle::CheckOnce() {
  const Groups before = Look();
  const v1::ClusterHealth health = Ask();
  // The nodes have answered at different moments.
  if (!console_.ok() || Look() != before) return;
  if (const MaybeViolation found = Overstatement(health)) {
    console_.Expect(false, found->message, found->clue);
  }
}

void HealthOracle::AwaitExact() {
  CheckOnce();
  console_.Eventually([this]() -> MaybeViolation {
    const v1::ClusterHealth health = Ask();
    Look();
    return Inexactness(health);
  });
}

}  // namespace graphdb::sim
