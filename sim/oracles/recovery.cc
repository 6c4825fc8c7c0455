#include "sim/oracles/recovery.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {
namespace {

std::string SetText(const std::vector<NodeId>& nodes) {
  return absl::StrCat(
      "{",
      absl::StrJoin(nodes, " ", [](std::string* out, NodeId node) { out->append(NodeName(node)); }),
      "}");
}

bool IsMajorityOf(const std::vector<NodeId>& nodes, absl::FunctionRef<bool(NodeId)> with) {
  const auto count = std::count_if(nodes.begin(), nodes.end(), with);
  return nodes.empty() || static_cast<size_t>(count) > nodes.size() / 2;
}

bool IsMajority(const VotersView& view, absl::FunctionRef<bool(NodeId)> with) {
  return IsMajorityOf(view.voters, with) && IsMajorityOf(view.outgoing, with);
}

}  // namespace

const char* WhyNotName(WhyNot why) {
  static constexpr const char* kNames[] = {"no-majority", "meta-no-majority", "fence-no-majority",
                                           "not-joined"};
  return kNames[static_cast<int>(why)];
}

std::vector<ShardId> Recovery::Groups() const {
  std::vector<ShardId> groups = {kMetaGroup};
  for (uint32_t shard = 0; shard < world_.options().shards; ++shard) {
    groups.push_back(ShardId(static_cast<uint16_t>(shard)));
  }
  return groups;
}

// A founding is no entry: its founder votes alone.
VotersView Recovery::Founder() const { return {{NodeId(world_.options().founder - 1)}, {}}; }

VotersView Recovery::VotersOf(ShardId group) const {
  const auto found = voters_.find(group);
  return found == voters_.end() ? Founder() : found->second.rbegin()->second;
}

// None where one who may know of a newer one isn't up to tell.
std::optional<LogIndex> Recovery::NewestInEffect(ShardId group,
                                                 const std::vector<NodeId>& core) const {
  LogIndex newest;
  for (const NodeId node : core) {
    if (!world_.Up(node)) return std::nullopt;
    world_.VisitReplicas(node, [&](const ReplicaView& view) {
      if (view.group == group) newest = std::max(newest, view.config_epoch);
    });
  }
  return newest;
}

// Those by whom one of the core can be elected, and those that it finds in its log then.
std::vector<VotersView> Recovery::VotersToPass(ShardId group,
                                               const std::vector<NodeId>& core) const {
  const std::optional<LogIndex> known = NewestInEffect(group, core);
  const auto found = voters_.find(group);
  if (!known || found == voters_.end()) return {VotersOf(group)};
  std::vector<VotersView> views;
  if (*known < found->second.begin()->first) views.push_back(Founder());
  for (const auto& [index, voters] : found->second) {
    if (index >= *known) views.push_back(voters);
  }
  return views;
}

bool Recovery::Linked(NodeId a, NodeId b) const {
  return !world_.CutForever(a, b) && !world_.CutForever(b, a);
}

// Every set of sound nodes that are connected each with each: there are nine nodes at most.
std::vector<std::vector<NodeId>> Recovery::Cores() const {
  std::vector<std::vector<NodeId>> cores = {{}};
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId node(n);
    if (!world_.Sound(node)) continue;
    for (size_t i = 0, smaller = cores.size(); i < smaller; ++i) {
      const bool joins = std::all_of(cores[i].begin(), cores[i].end(),
                                     [&](NodeId other) { return Linked(node, other); });
      if (!joins) continue;
      cores.push_back(cores[i]);
      cores.back().push_back(node);
    }
  }
  return cores;
}

std::optional<Excuse> Recovery::OfGroup(ShardId group) const {
  VotersView view = VotersOf(group);
  for (const std::vector<NodeId>& core : Cores()) {
    const auto in_core = [&core](NodeId node) {
      return std::find(core.begin(), core.end(), node) != core.end();
    };
    if (!IsMajority(VotersOf(group), in_core)) continue;
    const std::vector<VotersView> views = VotersToPass(group, core);
    const auto lacking = std::find_if(views.begin(), views.end(), [&](const VotersView& voters) {
      return !IsMajority(voters, in_core);
    });
    if (lacking == views.end()) return std::nullopt;
    view = *lacking;
  }
  std::string text = absl::StrCat(GroupName(group), " needs a majority of ", SetText(view.voters));
  if (!view.outgoing.empty()) absl::StrAppend(&text, " and one of ", SetText(view.outgoing));
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const std::string why = world_.WhyFaulty(NodeId(n));
    if (!why.empty()) absl::StrAppend(&text, "; ", why);
  }
  return Excuse{group == kMetaGroup ? WhyNot::kMetaNoMajority : WhyNot::kNoMajority, text};
}

std::optional<Excuse> Recovery::OfGroups() const {
  for (const ShardId group : Groups()) {
    if (auto excuse = OfGroup(group)) return excuse;
  }
  return std::nullopt;
}

bool Recovery::MayLeadForever(ShardId group, NodeId node) const {
  return world_.Up(node) && IsMajority(VotersOf(group), [&](NodeId voter) {
           return world_.Up(voter) && Linked(node, voter);
         });
}

std::optional<Excuse> Recovery::OfWrite(ShardId shard) const {
  for (const ShardId group : {shard, kMetaGroup}) {
    if (auto excuse = OfGroup(group)) return excuse;
  }
  for (const ShardId group : Groups()) {
    auto excuse = OfGroup(group);
    if (!excuse) continue;
    excuse->why = WhyNot::kFenceNoMajority;
    return excuse;
  }
  return std::nullopt;
}

bool Recovery::CannotJoin(NodeId node) const {
  const std::vector<NodeId> voters = VotersOf(kMetaGroup).voters;
  if (std::find(voters.begin(), voters.end(), node) != voters.end()) return false;
  return CannotFollow(kMetaGroup, node);
}

bool Recovery::CannotFollow(ShardId group, NodeId node) const {
  const std::optional<NodeId> leader = world_.LeaderOf(group);
  return leader && !Linked(*leader, node) && MayLeadForever(group, *leader);
}

bool Recovery::OutOfReach(NodeId node) const {
  const std::vector<ShardId> groups = Groups();
  return std::any_of(groups.begin(), groups.end(),
                     [&](ShardId group) { return CannotFollow(group, node); });
}

}  // namespace graphdb::sim
