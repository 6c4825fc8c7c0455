#include "sim/procedures/drills/procedures.h"

#include <algorithm>
#include <map>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/stored_graph.h"

namespace graphdb::sim {
namespace {

Violation Flaw(NodeId node, ShardId group, absl::string_view what) {
  return {"",
          absl::StrCat(NodeName(node), " ", what, " ", GroupName(group)),
          {.nodes = {node}, .groups = {group}}};
}

LogIndex AppliedOn(const World& world, NodeId node, ShardId group) {
  LogIndex applied;
  world.VisitReplicas(node, [&](const ReplicaView& view) {
    if (view.group == group) applied = view.applied;
  });
  return applied;
}

MaybeViolation FlawOfReplicas(Console& console, const v1::ShardPlacement& placement) {
  const World& world = console.world();
  const ShardId shard(static_cast<uint16_t>(placement.shard()));
  uint64_t holders = 0;
  NodeId preferred = kNoNode;
  for (const NodeId node : console.nodes()) {
    if (!world.Up(node)) return Flaw(node, shard, "is down, so it has no replica of");
    if (absl::c_linear_search(placement.target(), NodeName(node)))
      holders |= uint64_t{1} << node.value();
    if (placement.target(0) == NodeName(node)) preferred = node;
  }
  if (world.LeaderOf(shard) != preferred)
    return Flaw(preferred, shard, "is preferred, but does not lead");
  for (const NodeId node : console.nodes()) {
    if ((holders >> node.value() & 1) == 0) {
      if (!HoldsKeysOf(*world.engine(node), shard, console.shards())) continue;
      return Flaw(node, shard, "still holds keys of");
    }
    uint64_t voters = 0;
    world.VisitReplicas(node, [&](const ReplicaView& view) {
      if (view.group == shard) voters = view.voting_nodes;
    });
    if (voters != holders) return Flaw(node, shard, "does not have the reported voters for");
    if (node == preferred || AppliedOn(world, node, shard) != AppliedOn(world, preferred, shard))
      continue;
    if (!HoldEqualKeys(*world.engine(node), *world.engine(preferred), shard, console.shards())) {
      return Flaw(node, shard, "holds other data than the leader of");
    }
  }
  return std::nullopt;
}

bool IsHealthy(const v1::ClusterStatus& status, const v1::MembershipState& state) {
  const auto nodes = static_cast<uint32_t>(state.nodes_size());
  const auto matches = [](const v1::NodeStatus& node, const v1::MemberInfo& member) {
    return node.name() == member.name() && node.health() == v1::HEALTHY && node.note().empty() &&
           node.store_id() == member.store_id() &&
           node.client_address() == member.client_address() &&
           node.groups_voting() - member.replicas() <= 1 &&
           node.groups_expected() == node.groups_voting() &&
           static_cast<uint32_t>(node.shards_led_size()) == member.preferred_leaders() &&
           node.transfers().empty();
  };
  const uint32_t factor = state.replication_factor();
  uint32_t meta_voters = 0;
  for (const v1::NodeStatus& node : status.nodes()) meta_voters += node.groups_voting();
  for (const v1::MemberInfo& member : state.nodes()) meta_voters -= member.replicas();
  if (meta_voters != (factor == 0 ? nodes : std::min(nodes, std::max(factor, 5u)))) return false;
  return status.voters() == nodes && status.configured() == nodes && status.preferred_leaders() &&
         status.health().problems().empty() &&
         absl::c_equal(status.nodes(), state.nodes(), matches);
}

}  // namespace

v1::ClientRequest AddAdmin(const std::string& name) {
  return AdminCommand(absl::StrCat("user { add { name: '", name, "' role: ROLE_ADMIN } }"));
}

v1::ClientRequest MembersCommand(const std::string& action) {
  return AdminCommand(absl::StrCat("membership { ", action, " }"));
}

v1::MembershipState ChangeMembers(Console& console, const std::string& action) {
  const v1::ClientRequest request = MembersCommand(action);
  if (!request.admin().membership().has_list()) console.world().SetReshaping(true);
  v1::MembershipState state = console.Insist(request).admin().membership();
  const std::string flaw = FlawOfAnswer(request.admin().membership(), state);
  console.Expect(flaw.empty(), flaw);
  return state;
}

v1::MembershipState ListMembers(Console& console) { return ChangeMembers(console, "list: true"); }

v1::MembershipState AwaitWhole(Console& console) {
  v1::MembershipState state;
  console.Eventually([&]() -> MaybeViolation {
    state = ListMembers(console);
    if (!console.ok()) return std::nullopt;
    for (const NodeId node : console.nodes()) {
      const v1::MemberInfo* const member = FindMemberInfo(state, NodeName(node));
      const Program* const program = console.world().program(node);
      if (member == nullptr || program == nullptr ||
          member->store_id() != program->MemberStore().value()) {
        return Flaw(node, kMetaGroup, "is not running with the store that is listed by");
      }
    }
    for (const v1::ShardPlacement& shard : state.shards()) {
      if (shard.settled()) continue;
      return Violation{"",
                       absl::StrCat("a shard has not settled: ", shard.ShortDebugString()),
                       {.groups = {ShardId(static_cast<uint16_t>(shard.shard()))}}};
    }
    const v1::ClusterStatus status =
        console.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
    if (!IsHealthy(status, state)) {
      return Violation{"",
                       absl::StrCat("the cluster status is unhealthy or contradicts the members",
                                    "\n    status: ", status.ShortDebugString(),
                                    "\n    members: ", state.ShortDebugString())};
    }
    for (const v1::ShardPlacement& shard : state.shards()) {
      if (auto flaw = FlawOfReplicas(console, shard)) return flaw;
    }
    return std::nullopt;
  });
  console.world().SetReshaping(state.replication_factor() != 0);
  return state;
}

void RegainShape(Console& console) {
  console.Note("wait until every node is healthy and has every shard");
  console.Calm();
  console.SetGateways(console.nodes());
  if (ListMembers(console).replication_factor() != 0)
    ChangeMembers(console, "balance { on_every_node: true }");
  AwaitWhole(console);
}

void RetireStoreOf(Console& console, NodeId node) {
  const std::string name = NodeName(node);
  console.Note(absl::StrCat("node replace ", name));
  const v1::MembershipState state =
      ChangeMembers(console, absl::StrCat("replace { name: '", name, "' }"));
  const v1::MemberInfo* const member = FindMemberInfo(state, name);
  if (!console.ok()) return;
  const auto awaited =
      member->target_replicas() > 0 ? v1::MemberInfo::REPLACING : v1::MemberInfo::JOINING;
  console.Expect(member->state() == awaited && member->replicas() == 0,
                 absl::StrCat("a replaced node is listed as ", member->ShortDebugString()),
                 {.nodes = {node}});
}

void CompactLogs(Console& console) {
  console.Note("raft compact");
  // The logs grow while the command runs.
  std::map<NodeId, uint64_t> entries_max;
  for (const NodeId node : console.nodes()) {
    console.world().VisitReplicas(
        node, [&](const ReplicaView& view) { entries_max[node] -= view.first.value() - 1; });
  }
  const CallResult result = console.Settle(AdminCommand("compact_log {}"));
  const auto is_right = [&](const v1::CompactedLog& log, NodeId node) {
    const bool up = console.world().Up(node);
    console.world().VisitReplicas(
        node, [&](const ReplicaView& view) { entries_max[node] += view.last.value(); });
    if (log.node() != NodeName(node)) return false;
    // A migration that runs beside the drill may have filled the disk.
    if (absl::StrContains(log.error(), "no space left")) {
      return console.world().fault_counts().contains(FaultKindName(FaultKind::kFullDisk));
    }
    if (log.error().empty() != up) return false;
    if (!console.repeated() && log.entries_before() > entries_max[node]) return false;
    return !up || (log.bytes_before() > 0 && log.bytes_after() > 0);
  };
  console.ExpectAnswer(
      absl::c_equal(result.response.admin().compact_log().nodes(), console.nodes(), is_right),
      "a compaction does not report each node as it is", result);
}

v1::ClientRequest DrillWrites::Next() {
  return CypherCommand(absl::StrCat("UNWIND [1, 2, 3] AS i CREATE (a:Drill {drill: ", ++groups_,
                                    "})-[:DRILL]->(b:Drill) RETURN id(a), id(b)"));
}

void DrillWrites::NoteIds(const CallResult& result) {
  if (!Succeeded(result)) return;
  for (const v1::Row& row : result.response.rows().rows()) {
    for (const v1::Value& id : row.values()) {
      console_.ExpectAnswer(ids_.insert(id.int_value()).second, "an id was issued twice", result);
    }
  }
}

void DrillWrites::WriteDurably(int groups) {
  for (int i = 0; i < groups; ++i) {
    // An attempt with an unknown outcome may take effect, so each one writes another group.
    console_.Eventually([this]() -> MaybeViolation {
      const CallResult result = console_.Call(console_.DrawGateway(), Next());
      if (IsTransient(result)) return Violation{"", "a write still fails: " + Describe(result)};
      console_.ExpectAnswer(Succeeded(result), "a valid write was refused", result);
      NoteIds(result);
      durable_.insert(groups_);
      return std::nullopt;
    });
  }
}

void DrillWrites::Check(NodeId gateway) {
  const v1::ClientResponse response = console_.Insist(
      CypherCommand("MATCH (a:Drill)-[:DRILL]->(b:Drill) RETURN a.drill, count(b)"), gateway);
  std::map<int64_t, int64_t> counts;
  for (const v1::Row& row : response.rows().rows())
    counts[row.values(0).int_value()] = row.values(1).int_value();
  for (const int64_t group : durable_) {
    console_.ExpectEqual("the relationships of an acknowledged write", 3, counts[group],
                         {.nodes = {gateway}});
  }
}

}  // namespace graphdb::sim
