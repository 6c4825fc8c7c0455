// Follows the replicas of the cluster: whether they exist, their terms and their configurations,
// and the topology in the meta group that they should converge to.
#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

using Presence = ReplicaState::Presence;

constexpr Db kCluster = Db::kCluster;

// A change of one replica. `before` is null for its first state.
struct Change {
  const ReplicaState* before = nullptr;
  const ReplicaState* after = nullptr;
};

// The last change of a replica on the named node and of the named group that `matches` accepts.
Change LastChange(const Inquiry& inquiry, absl::FunctionRef<bool(const Change&)> matches) {
  const Clue& clue = inquiry.clue;
  std::map<std::pair<NodeId, ShardId>, const ReplicaState*> states;
  Change last;
  for (const ReplicaState& state : inquiry.journal.replicas()) {
    if (state.db != kCluster || (!clue.nodes.empty() && state.node != clue.nodes[0]) ||
        (!clue.groups.empty() && state.group != clue.groups[0])) {
      continue;
    }
    const Change change{std::exchange(states[{state.node, state.group}], &state), &state};
    if (matches(change)) last = change;
  }
  return last;
}

// The first sighting of each configuration of the group up to `event`, in order.
std::vector<const ReplicaState*> ConfigsOf(const Journal& journal, ShardId group, uint64_t event) {
  std::vector<const ReplicaState*> configs;
  for (const ReplicaState& state : journal.replicas()) {
    if (state.db != kCluster || state.group != group || state.event > event) continue;
    if (state.config.voters.empty()) continue;
    if (configs.empty() || state.config.epoch > configs.back()->config.epoch) {
      configs.push_back(&state);
    }
  }
  return configs;
}

std::string NameOf(NodeId node) { return ActorName(NodeActor(node)); }

std::string StateText(const ReplicaState* state) {
  if (state == nullptr) return "the node has no such replica";
  if (state->presence == Presence::kDeleted) return "the replica is deleted";
  if (state->presence == Presence::kNodeDown) return "the replica is not running";
  return absl::StrCat(state->leads ? "leader" : "follower", " in term ", state->term.value(),
                      " with a log through entry ", state->last.value(), "; ",
                      ConfigText(state->config));
}

Cause CauseOf(const Inquiry& inquiry, const Change& change) {
  const ReplicaState& state = *change.after;
  Cause cause{absl::StrCat("the replica of ", GroupText(inquiry.journal, kCluster, state.group),
                           " on ", NameOf(state.node)),
              {change.before == nullptr ? 0 : change.before->event, StateText(change.before)},
              inquiry.StepOf(state.event),
              StateText(&state)};
  const auto configs = ConfigsOf(inquiry.journal, state.group, state.event);
  if (configs.empty()) return cause;
  cause.notes = {absl::StrCat("The group's newest configuration, entry ",
                              configs.back()->config.epoch.value(), ", had ",
                              ConfigText(configs.back()->config), ".")};
  return cause;
}

// A leader decides on a configuration when it proposes the entry.
Cause ConfigChange(const Inquiry& inquiry, const std::vector<const ReplicaState*>& configs,
                   size_t number) {
  const ReplicaState& state = *configs[number];
  Cause cause{"the configuration of " + GroupText(inquiry.journal, kCluster, state.group),
              {0, "the group does not exist"},
              inquiry.StepOf(state.event),
              ConfigText(state.config)};
  if (number > 0)
    cause.before = {configs[number - 1]->event, ConfigText(configs[number - 1]->config)};
  const LogEntry* const logged =
      inquiry.journal.FindEntry(kCluster, state.group, state.config.epoch);
  if (logged == nullptr) return cause;
  cause.step = {logged->event,
                absl::StrCat(NameOf(logged->node), " proposed entry ", state.config.epoch.value(),
                             ": ", EntryText(state.group, logged->entry))};
  return cause;
}

MaybeCause TraceVoterCount(const Inquiry& inquiry, size_t voters) {
  if (inquiry.clue.groups.empty()) return std::nullopt;
  const auto configs = ConfigsOf(inquiry.journal, inquiry.clue.groups[0], kEnd);
  for (size_t i = configs.size(); i-- > 1;) {
    if (configs[i]->config.voters.size() <= voters &&
        configs[i - 1]->config.voters.size() > voters) {
      return ConfigChange(inquiry, configs, i);
    }
  }
  return std::nullopt;
}

std::string StandingOf(const Past& past, NodeId node, size_t position) {
  const v1::MetaStateView meta = past.MetaAt(kCluster, position);
  const auto number = static_cast<int>(node.value());
  if (number >= meta.topology().members_size()) return "not a member";
  return v1::Member::Standing_Name(meta.topology().members(number).standing());
}

// The last two writes of the meta group at which `describe` changes, the later one first.
std::pair<const Write*, const Write*> LastMetaChanges(
    const Past& past, absl::FunctionRef<std::string(size_t position)> describe) {
  std::pair<const Write*, const Write*> changes;
  std::string state;
  for (const Write* write : past.StateWrites(kCluster, kMetaGroup)) {
    const std::string next = describe(write->position);
    if (std::exchange(state, next) != next) changes = {write, changes.first};
  }
  return changes;
}

MaybeCause TraceStanding(const Inquiry& inquiry) {
  if (inquiry.clue.nodes.empty()) return std::nullopt;
  const NodeId node = inquiry.clue.nodes[0];
  const auto standing = [&](size_t position) { return StandingOf(inquiry.past, node, position); };
  const auto [step, earlier] = LastMetaChanges(inquiry.past, standing);
  if (earlier == nullptr) return std::nullopt;
  Cause cause{"the membership of " + NameOf(node),
              {earlier->event, standing(earlier->position)},
              inquiry.StepOf(*step),
              standing(step->position)};
  for (const ShardId group : inquiry.clue.groups) {
    const auto configs = ConfigsOf(inquiry.journal, group, step->event);
    if (configs.empty()) continue;
    absl::StrAppend(&cause.after, ", while ", GroupText(inquiry.journal, kCluster, group), " has ",
                    ConfigText(configs.back()->config));
    const auto votes = [node](const auto& voter) { return voter.second == node; };
    const raft::Config& config = configs.back()->config;
    if (absl::c_any_of(config.voters, votes) || absl::c_any_of(config.outgoing, votes)) break;
    // The node had no vote when it was removed, so a later configuration gave it one.
    const auto all = ConfigsOf(inquiry.journal, group, kEnd);
    for (size_t i = configs.size(); i < all.size(); ++i) {
      if (absl::c_any_of(all[i]->config.voters, votes)) return ConfigChange(inquiry, all, i);
    }
  }
  inquiry.NoteProposal(*step, &cause);
  return cause;
}

MaybeCause TraceForgery(const Inquiry& inquiry) {
  const auto& remarks = inquiry.journal.remarks();
  const auto halt = absl::c_find_if(remarks, [](const Remark& remark) {
    return remark.kind == TraceEvent::Kind::kHalt && absl::StrContains(remark.text, "forged");
  });
  if (halt == remarks.end()) return std::nullopt;
  return Cause{"the member " + ActorName(halt->actor),
               {halt->event - 1, "running"},
               inquiry.StepOf(halt->event),
               "halted: " + halt->text};
}

MaybeCause TraceLeftoverKeys(Inquiry inquiry) {
  const std::vector<uint64_t> shard = inquiry.NumbersAfter(" deletes shard ");
  const std::vector<uint64_t> node = inquiry.NumbersAfter("step: node");
  if (shard.empty() || node.empty()) return std::nullopt;
  inquiry.clue.nodes = {NodeId(static_cast<uint32_t>(node[0] - 1))};
  inquiry.clue.groups = {ShardId(static_cast<uint16_t>(shard[0]))};
  const Change change = LastChange(
      inquiry, [](const Change& one) { return one.after->presence != Presence::kNodeDown; });
  if (change.after == nullptr) return std::nullopt;
  Cause cause = CauseOf(inquiry, change);
  cause.proven = change.after->presence == Presence::kDeleted;
  if (!cause.proven) {
    cause.after += "; the replica was never deleted";
    return cause;
  }
  cause.after = "the replica is deleted, but the engine still holds keys of it";
  for (const Write& write : inquiry.journal.writes()) {
    if (write.db == kCluster && write.kind == Write::Kind::kOther &&
        write.node == change.after->node && write.group == change.after->group &&
        write.event >= change.after->event) {
      cause.step = inquiry.StepOf(write);
    }
  }
  return cause;
}

// The nodes that should vote in the group, and the stores that they have.
std::map<NodeId, uint64_t> WantedVoters(const v1::MetaStateView& meta, ShardId group) {
  const v1::Topology& topology = meta.topology();
  std::map<NodeId, uint64_t> wanted;
  for (const v1::MetaMember& member : meta.members()) {
    const auto number = static_cast<int>(member.node());
    const bool active = number >= topology.members_size() ||
                        topology.members(number).standing() == v1::Member::ACTIVE;
    const bool placed = group != kMetaGroup && group.value() < topology.shards_size();
    if (placed ? absl::c_linear_search(topology.shards(group.value()).nodes(), member.node())
               : active) {
      wanted[NodeId(member.node())] = member.store_id();
    }
  }
  return wanted;
}

MaybeCause DescribeUnsettled(const Inquiry& inquiry, ShardId group) {
  const Past& past = inquiry.past;
  const auto configs = ConfigsOf(inquiry.journal, group, kEnd);
  if (configs.empty()) return std::nullopt;
  const raft::Config& config = configs.back()->config;
  std::map<NodeId, uint64_t> voters;
  for (const auto& [replica, node] : config.voters) voters[node] = replica.value();
  const auto wanted = WantedVoters(past.MetaAt(kCluster, kEnd), group);
  if (voters == wanted && !config.joint()) return std::nullopt;
  std::vector<std::string> names;
  for (const auto& [node, store] : wanted) {
    const bool replaced = voters.contains(node) && voters[node] != store;
    names.push_back(NameOf(node) + (replaced ? " (with its new store)" : ""));
  }
  Cause cause = ConfigChange(inquiry, configs, configs.size() - 1);
  const Write* const order =
      LastMetaChanges(past, [&](size_t position) {
        std::string text;
        for (const auto& [node, store] : WantedVoters(past.MetaAt(kCluster, position), group)) {
          absl::StrAppend(&text, node.value(), ":", store, " ");
        }
        return text;
      }).first;
  if (order != nullptr && order->event > cause.step.event) {
    cause.before = {configs.back()->event, ConfigText(config)};
    cause.step = inquiry.StepOf(*order);
  }
  cause.after =
      absl::StrCat(ConfigText(config), " until the end of the run, but the voters should be ",
                   absl::StrJoin(names, ", "));
  cause.proven = false;
  return cause;
}

bool Appears(const Change& change) {
  return change.after->presence == Presence::kRuns &&
         (change.before == nullptr || change.before->presence != Presence::kRuns);
}

}  // namespace

MaybeCause TraceMembers(const Inquiry& inquiry) {
  if (inquiry.oracle == "liveness") return TraceLeftoverKeys(inquiry);
  if (inquiry.Says("without the cluster key")) return TraceForgery(inquiry);
  if (inquiry.Says("has been removed")) return TraceStanding(inquiry);
  if (const auto voters = inquiry.NumbersAfter("only ");
      !voters.empty() && inquiry.Says("voters")) {
    return TraceVoterCount(inquiry, voters[0]);
  }
  Change change;
  if (inquiry.Says("deleted")) {
    change = LastChange(
        inquiry, [](const Change& one) { return one.after->presence == Presence::kDeleted; });
  } else if (inquiry.Says("older copy")) {
    change = LastChange(inquiry, Appears);
  } else if (inquiry.Says(" term ")) {
    change = LastChange(inquiry, [](const Change& one) {
      return one.before != nullptr && one.after->term < one.before->term;
    });
  }
  if (change.after == nullptr) return std::nullopt;
  Cause cause = CauseOf(inquiry, change);
  if (change.before != nullptr && change.before->presence != Presence::kRuns) {
    absl::StrAppend(&cause.before.text, "; it was in term ", change.before->term.value());
  }
  return cause;
}

MaybeCause DescribeMembers(const Inquiry& inquiry) {
  if (inquiry.oracle == "liveness") {
    for (uint16_t shard = 0; shard < inquiry.journal.shards(kCluster); ++shard) {
      if (MaybeCause cause = DescribeUnsettled(inquiry, ShardId(shard))) return cause;
    }
    if (MaybeCause cause = DescribeUnsettled(inquiry, kMetaGroup)) return cause;
  }
  if (inquiry.clue.nodes.empty() && inquiry.clue.groups.empty()) return std::nullopt;
  const Change change = LastChange(inquiry, [](const Change& one) {
    return one.after->presence == Presence::kDeleted || Appears(one) ||
           one.before->config != one.after->config;
  });
  if (change.after == nullptr) return std::nullopt;
  Cause cause = CauseOf(inquiry, change);
  cause.proven = false;
  return cause;
}

}  // namespace graphdb::sim::cause
