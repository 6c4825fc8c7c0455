#include "sim/oracles/version_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/oracles/released_fields.h"

namespace graphdb::sim {
namespace {

Violation Wrong(std::string message) { return Violation{"version", std::move(message)}; }

}  // namespace

MaybeViolation VersionWatch::OnSwitchOfMeta(uint32_t version) const {
  for (const NodeId member : members_) {
    if (world_.KnownVersion(member) >= version) continue;
    return Wrong(absl::StrCat("meta switches to version ", version, ", but ", NodeName(member),
                              " has never run a program that supports it"));
  }
  return std::nullopt;
}

// A release that knows meta's version may still be running, and would ignore a later field.
MaybeViolation VersionWatch::CheckFields(ShardId group, LogIndex index,
                                         const DecisionView& decision) const {
  const auto meta = groups_.find(kMetaGroup);
  const uint32_t version = std::max(
      decision.version, meta == groups_.end() ? shard::kFirstClusterVersion : meta->second.version);
  const std::string field = FieldUnknownAt(version, group, decision.command);
  if (field.empty()) return std::nullopt;
  return Violation{"version",
                   absl::StrCat(GroupName(group), " index ", index.value(), " contains ", field,
                                ", which a release that supports version ", version, " lacks"),
                   {.groups = {group}, .index = index}};
}

MaybeViolation VersionWatch::OnCommitted(ShardId group, LogIndex index,
                                         const DecisionView& decision) {
  if (decision.member) members_.insert(*decision.member);
  restored_ = restored_ || (decision.founds && decision.founded_bound != Timestamp());
  if (auto violation = CheckFields(group, index, decision)) return violation;
  if (decision.version == 0) return std::nullopt;
  Group& seen = groups_[group];
  if (decision.version <= seen.version) return std::nullopt;  // proposed twice
  // The shards of a restored founder begin with their indexes (rule M8).
  const bool begins_with_indexes =
      restored_ && group != kMetaGroup && seen.version == shard::kFirstClusterVersion &&
      decision.version == shard::VersionWith(&shard::Features::indexes) + 1;
  // A cluster may be founded at any version.
  if (decision.version != seen.version + 1 && !decision.founds && !begins_with_indexes) {
    return Mismatch("version", GroupName(group) + " switches to its next version", seen.version + 1,
                    decision.version, {.groups = {group}});
  }
  if (group != kMetaGroup && decision.version > groups_[kMetaGroup].version) {
    return Mismatch("version", GroupName(group) + " switches to a version before meta",
                    AtMost(groups_[kMetaGroup].version), decision.version, {.groups = {group}});
  }
  seen = Group{decision.version, index};
  return group == kMetaGroup ? OnSwitchOfMeta(decision.version) : std::nullopt;
}

MaybeViolation VersionWatch::Look(NodeId node, const ReplicaView& view) {
  const uint32_t program = world_.ProgramVersion(node);
  const auto group = groups_.find(view.group);
  if (group == groups_.end() || group->second.version <= program) return std::nullopt;
  if (view.applied < group->second.since) return std::nullopt;
  return Mismatch("version",
                  absl::StrCat(NodeName(node), " applies ", GroupName(view.group),
                               " at a version that it does not support"),
                  AtMost(program), group->second.version,
                  {.nodes = {node}, .groups = {view.group}});
}

MaybeViolation VersionWatch::LookAtProposals(NodeId node, const ReplicaView& view,
                                             absl::FunctionRef<bool(NodeId member)> hears) {
  // What it took over it need not answer for.
  LogIndex& judged = judged_.emplace(view.term, view.last).first->second;
  judged = std::max(judged, view.first.Prev());
  while (judged < view.last) {
    judged = judged.Next();
    const uint32_t version = view.decision(judged).version;
    if (version == 0) continue;
    for (const NodeId member : members_) {
      const uint32_t program = world_.ProgramVersion(member);
      if (member == node || program >= version || !hears(member)) continue;
      return Mismatch("version",
                      absl::StrCat(NodeName(node), " proposes a version that ", NodeName(member),
                                   " does not support"),
                      AtMost(program), version, {.nodes = {node, member}});
    }
  }
  return std::nullopt;
}

// Whoever stops over the entry that it has just seen committed leaves no view of that. Of
// those that made a majority with it one holds the entry, or is down too.
bool VersionWatch::MayHaveSwitched(NodeId stopped, uint32_t beyond) const {
  const uint32_t nodes = world_.options().nodes;
  uint32_t without = 0;
  for (uint32_t n = 0; n < nodes; ++n) {
    bool holds = false;
    bool looked = false;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (view.group != kMetaGroup) return;
      looked = true;
      for (LogIndex i = std::max(view.commit.Next(), view.first); i <= view.last; i = i.Next()) {
        holds |= view.decision(i).version > beyond;
      }
    });
    if (holds) return true;
    if (looked && NodeId(n) != stopped) ++without;
  }
  return without <= (nodes - 1) / 2;
}

MaybeViolation VersionWatch::OnTooOld(const Incidents::TooOld& stopped) const {
  const auto meta = groups_.find(kMetaGroup);
  const uint32_t version =
      meta == groups_.end() ? shard::kFirstClusterVersion : meta->second.version;
  if (version > stopped.version) return std::nullopt;
  if (MayHaveSwitched(stopped.node, stopped.version)) return std::nullopt;
  return Wrong(absl::StrCat(NodeName(stopped.node), " stopped as too old, but it supports version ",
                            stopped.version, " and meta is at version ", version));
}

bool VersionWatch::Switched() const {
  const uint32_t newest = world_.options().version + (world_.upgrades() ? 1 : 0);
  if (newest == shard::kFirstClusterVersion) return true;
  if (groups_.size() != world_.options().shards + 1) return false;
  return std::all_of(groups_.begin(), groups_.end(),
                     [newest](const auto& group) { return group.second.version == newest; });
}

}  // namespace graphdb::sim
