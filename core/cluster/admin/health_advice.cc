#include "core/cluster/admin/health_advice.h"

#include <cstdint>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/api/health_text.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/scrub/findings.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {
namespace {

using NodeNames = std::set<std::string>;

// The groups that share a problem, with their replicas that do not count.
struct Trouble {
  std::vector<uint32_t> groups;
  NodeNames down;
  NodeNames behind;
  NodeNames copying;
  NodeNames awaited;
  NodeNames unfit;
  NodeNames damaged;
  NodeNames beyond_repair;  // those of them that have a group without an intact replica

  void Add(const v1::GroupHealth& group, const std::vector<NodeReport>& nodes) {
    groups.push_back(group.group());
    down.insert(group.down().begin(), group.down().end());
    copying.insert(group.copying().begin(), group.copying().end());
    awaited.insert(group.awaited().begin(), group.awaited().end());
    NodeNames unsound;
    for (const NodeReport& node : nodes) {
      const bool lags = absl::c_linear_search(group.behind(), node.name);
      if (!lags && !absl::c_linear_search(group.down(), node.name)) continue;
      if (scrub::Affects(node.damage, ShardId(static_cast<uint16_t>(group.group())))) {
        unsound.insert(node.name);
      } else if (lags ? node.IsUnfit() : node.link_is_faulty && !node.status.has_value()) {
        unfit.insert(node.name);
        down.erase(node.name);
      } else if (lags) {
        behind.insert(node.name);
      }
    }
    damaged.insert(unsound.begin(), unsound.end());
    const int voters = group.current_size() + group.behind_size() + group.down_size();
    if (static_cast<int>(unsound.size()) == voters) beyond_repair.merge(unsound);
  }
};

std::string Listed(const NodeNames& names) { return absl::StrJoin(names, ", "); }

void AddProblem(const char* title, const Trouble& trouble, v1::ClusterHealth* health) {
  if (trouble.groups.empty()) return;
  std::vector<std::string> causes;
  const auto add = [&causes](const char* label, const NodeNames& names) {
    if (!names.empty()) causes.push_back(absl::StrCat(label, ": ", Listed(names)));
  };
  NodeNames down = trouble.down;
  down.insert(trouble.awaited.begin(), trouble.awaited.end());
  add("down", down);
  add("damaged", trouble.damaged);
  add("unfit", trouble.unfit);
  add("behind", trouble.behind);
  add("copying", trouble.copying);
  health->add_problems(
      absl::StrCat(title, ": ", GroupListText(trouble.groups),
                   causes.empty() ? "" : absl::StrCat(" (", absl::StrJoin(causes, "; "), ")")));
}

// `cluster recover` must be told of every member that does not answer.
std::string RecoveryAdvice(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes,
                           const v1::ClusterHealth& health, const Trouble& lost) {
  NodeNames names = lost.down;
  for (uint32_t node = 0; node < nodes.size(); ++node) {
    if (!nodes[node].status.has_value() && shard::FindMember(meta, NodeId(node)) != nullptr) {
      names.insert(nodes[node].name);
    }
  }
  std::vector<uint32_t> extinct;
  for (const v1::GroupHealth& group : health.groups()) {
    if (group.current().empty() && group.behind().empty()) extinct.push_back(group.group());
  }
  const std::string start =
      absl::StrCat("Start ", names.empty() ? "the nodes that are down" : Listed(names),
                   ". Only if the data is lost for good, ");
  if (!extinct.empty()) {
    return absl::StrCat(start, "restore a backup into a new cluster; `cluster recover` cannot ",
                        "help, because no running node holds ", GroupListText(extinct), ".");
  }
  return absl::StrCat(start, "run `graphdb-cli cluster recover --lost ", absl::StrJoin(names, ","),
                      "`, which can lose acknowledged writes.");
}

// Whether the other nodes can take its replicas, without which it cannot be removed either.
bool CanDrain(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes, NodeId node) {
  if (!HasTopology(meta)) return false;
  std::set<NodeId> down;
  for (uint32_t other = 0; other < nodes.size(); ++other) {
    if (NodeId(other) != node && !nodes[other].status.has_value()) down.insert(NodeId(other));
  }
  v1::MembershipRequest request;
  request.set_drain(nodes[node.value()].name);
  v1::Topology planned = meta.topology();
  return EditTopology(request, meta, &planned, down).ok();
}

// Empty if nothing is to be done about the node.
std::string NodeAdvice(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes,
                       NodeId node, const Trouble& all) {
  const std::string& name = nodes[node.value()].name;
  if (all.beyond_repair.contains(name)) {
    return absl::StrCat("The data of ", name, " is damaged, and no other node has an intact copy ",
                        "of all of it. Restore a backup.");
  }
  if (all.damaged.contains(name)) {
    return absl::StrCat("The data of ", name, " is damaged. Run `graphdb-cli node rebuild ", name,
                        "`.");
  }
  if (all.unfit.contains(name)) {
    const NodeReport& report = nodes[node.value()];
    return absl::StrCat(name, " is running, but ",
                        report.IsUnfit() ? report.status->fitness().reason() : kFaultyLinkText,
                        ". Stop no other node until that is corrected.");
  }
  if (!all.down.contains(name) && !all.awaited.contains(name)) return "";
  if (shard::FindMember(meta, node) == nullptr) {
    std::string start = absl::StrCat("Start ", name, ", so that it receives its replicas.");
    if (!CanDrain(meta, nodes, node)) return start;
    return absl::StrCat(start, " If it is not wanted any more, run `graphdb-cli node remove ", name,
                        "`.");
  }
  if (!all.down.contains(name)) {
    if (!CanDrain(meta, nodes, node)) return absl::StrCat("Start ", name, ".");
    return absl::StrCat("Start ", name, ", or run `graphdb-cli node drain ", name,
                        "` to give its replicas to other nodes.");
  }
  const auto index = static_cast<int>(node.value());
  if (index < meta.topology().members_size() &&
      meta.topology().members(index).standing() != v1::Member::ACTIVE) {
    return absl::StrCat("Wait until the replicas of ", name,
                        " have moved to other nodes; `graphdb-cli node list` shows the progress.");
  }
  const std::string for_good =
      CanDrain(meta, nodes, node)
          ? absl::StrCat("if it will not return, run `graphdb-cli node remove ", name, "`.")
          : "to start it on another machine, add that machine's --raft-address and "
            "--client-address.";
  return absl::StrCat("Start ", name, ". If its data is lost, run `graphdb-cli node replace ", name,
                      "` first; ", for_good);
}

}  // namespace

void AddAdvice(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes,
               v1::ClusterHealth* health) {
  Trouble lost;
  Trouble stalled;
  Trouble lacking;
  Trouble blocked;
  Trouble all;
  for (const v1::GroupHealth& group : health->groups()) {
    if (group.state() == v1::GroupHealth::NO_MAJORITY) {
      lost.Add(group, nodes);
    } else if (group.state() == v1::GroupHealth::STALLED) {
      stalled.Add(group, nodes);
    } else if (group.state() == v1::GroupHealth::SHORT) {
      lacking.Add(group, nodes);
    } else if (group.awaited().empty()) {
      continue;
    }
    if (!group.awaited().empty()) {
      blocked.groups.push_back(group.group());
      blocked.awaited.insert(group.awaited().begin(), group.awaited().end());
    }
    all.Add(group, nodes);
  }
  AddProblem("Unavailable, no majority", lost, health);
  AddProblem("Unavailable, no leader or too few current replicas", stalled, health);
  AddProblem("Short of replicas", lacking, health);
  AddProblem("Cannot copy replicas to a node that is down", blocked, health);
  // Every other command needs the majorities first.
  // They are not lost if nodes that are running only cannot answer.
  if (!lost.groups.empty() && lost.unfit.empty())
    return health->add_remedies(RecoveryAdvice(meta, nodes, *health, lost));
  if (!stalled.groups.empty()) {
    health->add_remedies(
        "An election takes a few seconds. If this lasts, run `graphdb-cli cluster connectivity`.");
  }
  for (uint32_t node = 0; node < nodes.size(); ++node) {
    const std::string advice = NodeAdvice(meta, nodes, NodeId(node), all);
    if (!advice.empty()) health->add_remedies(advice);
  }
  NodeNames catching_up = all.behind;
  catching_up.insert(all.copying.begin(), all.copying.end());
  if (catching_up.empty()) return;
  health->add_remedies(absl::StrCat("Wait for ", Listed(catching_up), " to catch up. Before you ",
                                    "stop a node, run `graphdb-cli node can-stop`."));
}

}  // namespace graphdb::cluster::admin
