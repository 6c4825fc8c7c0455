#include "core/cluster/admin/health.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/health_advice.h"
#include "core/cluster/members/readiness.h"
#include "core/cluster/scrub/findings.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {
namespace {

using NodeNumbers = std::set<uint32_t>;
using NodeTest = absl::FunctionRef<bool(uint32_t)>;

bool HasMajorityAmong(const NodeNumbers& voters, NodeTest counts) {
  return static_cast<size_t>(absl::c_count_if(voters, counts)) >= MajorityOf(voters.size());
}

// What the answers say about one group.
class GroupCensus {
 public:
  GroupCensus(ShardId group, const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes)
      : group_(group), meta_(meta), nodes_(nodes) {
    FindLogs();
    FindVoters();
    FindTarget();
  }

  v1::GroupHealth Describe() const {
    v1::GroupHealth out;
    out.set_group(group_.value());
    out.set_state(State());
    out.set_replicas_wanted(static_cast<uint32_t>(ReplicasWanted()));
    if (leader_.has_value()) out.set_leader(nodes_[*leader_].name);
    for (uint32_t node = 0; node < nodes_.size(); ++node) {
      const std::string& name = nodes_[node].name;
      const bool wanted = target_.contains(node);
      if (current_.contains(node)) {
        out.add_current(name);
      } else if (running_.contains(node)) {
        out.add_behind(name);
      } else if (voters_.contains(node) || outgoing_.contains(node)) {
        out.add_down(name);
      } else if (wanted) {
        nodes_[node].status.has_value() ? out.add_copying(name) : out.add_awaited(name);
      }
    }
    if (CostlyChecksEnabled()) Check(out);
    return out;
  }

  // Whether the current voters are a majority without the nodes that fail.
  bool Survives(NodeTest fails) const {
    return HasMajority([&](uint32_t node) { return current_.contains(node) && !fails(node); });
  }

  // Stricter than Survives: the answer must also hold for the voters that the group is heading for.
  bool CanSpare(uint32_t spared) const {
    const auto stops = [&](uint32_t node) { return node == spared || IsShuttingDown(node); };
    if (!HasServingLeader()) return false;
    if (!Survives(stops) && !GRAPHDB_MUTANT("rule-H1.stop-keeps-majority")) return false;
    const auto log = logs_.find(*leader_);
    if (log != logs_.end() && !log->second->settled_leader()) return false;
    NodeNumbers next = target_;
    std::erase_if(next, [this](uint32_t node) { return !Votes(node) && !Answers(node); });
    if (next.empty() || next == voters_) return true;
    // A learner is promoted only when it has caught up.
    return HasMajorityAmong(next, [&](uint32_t node) {
      return !stops(node) && (current_.contains(node) || !Votes(node));
    });
  }

 private:
  // The invariants of health.h, and what each state promises.
  void Check(const v1::GroupHealth& health) const {
    for (const uint32_t node : current_) {
      GRAPHDB_CHECK(Votes(node) && Answers(node) && !IsDamaged(node) && !nodes_[node].IsUnfit())
          << nodes_[node].name << " counts as current";
    }
    const auto is_down = [this](uint32_t node) {
      return !Answers(node) || !running_.contains(node);
    };
    const auto is_lost = [&is_down](const NodeNumbers& half) {
      return 2 * static_cast<size_t>(absl::c_count_if(half, is_down)) >= half.size();
    };
    GRAPHDB_CHECK_EQ(health.state() == v1::GroupHealth::NO_MAJORITY,
                     is_lost(voters_) || (!outgoing_.empty() && is_lost(outgoing_)));
    if (health.state() != v1::GroupHealth::WHOLE) return;
    GRAPHDB_CHECK(!health.leader().empty());
    GRAPHDB_CHECK_GE(static_cast<size_t>(health.current_size()),
                     std::max(target_.size(), voters_.size()))
        << "group " << group_.value() << " counts as whole";
  }

  bool Answers(uint32_t node) const {
    return node < nodes_.size() && nodes_[node].status.has_value();
  }
  bool Votes(uint32_t node) const { return voters_.contains(node) || outgoing_.contains(node); }
  bool IsShuttingDown(uint32_t node) const {
    return Answers(node) && nodes_[node].status->health() == v1::NODE_DRAINING;
  }

  bool IsDamaged(uint32_t node) const {
    return node < nodes_.size() && scrub::Affects(nodes_[node].damage, group_);
  }

  // A damaged leader serves only if no voter is intact (rule D2).
  bool HasServingLeader() const {
    const auto damaged = [this](uint32_t node) { return IsDamaged(node); };
    return leader_.has_value() && (!damaged(*leader_) || absl::c_all_of(voters_, damaged));
  }

  bool HasMajority(NodeTest counts) const {
    return HasMajorityAmong(voters_, counts) &&
           (outgoing_.empty() || HasMajorityAmong(outgoing_, counts));
  }

  size_t ReplicasWanted() const { return target_.empty() ? voters_.size() : target_.size(); }

  v1::GroupHealth::State State() const {
    if (!HasMajority([this](uint32_t node) { return running_.contains(node); })) {
      return v1::GroupHealth::NO_MAJORITY;
    }
    if (!HasServingLeader() ||
        !HasMajority([this](uint32_t node) { return caught_up_.contains(node); })) {
      return v1::GroupHealth::STALLED;
    }
    const bool lacks_voters =
        current_.size() < ReplicasWanted() && !GRAPHDB_MUTANT("rule-H1.whole-has-all");
    return lacks_voters || current_.size() < voters_.size() ? v1::GroupHealth::SHORT
                                                            : v1::GroupHealth::WHOLE;
  }

  void FindLogs() {
    uint64_t leader_term = 0;
    for (uint32_t node = 0; node < nodes_.size(); ++node) {
      const NodeReport& report = nodes_[node];
      if (!report.status.has_value()) continue;
      uint64_t term = 0;
      if (report.replicas.has_value()) {
        for (const v1::ReplicaLog& log : report.replicas->logs()) {
          if (log.group() != group_.value()) continue;
          logs_[node] = &log;
          term = log.term();
          commit_ = std::max(commit_, log.commit());
        }
      }
      const bool leads = group_ == kMetaGroup
                             ? report.status->meta_leader()
                             : absl::c_linear_search(report.status->shards_led(), group_.value());
      if (!leads || term < leader_term) continue;
      leader_ = node;
      leader_term = term;
    }
  }

  // The leader's config, or else the newest that a replica or the meta group knows.
  void FindVoters() {
    const bool led = leader_.has_value() && logs_.contains(*leader_);
    const v1::ReplicaLog* newest = led ? logs_.at(*leader_) : nullptr;
    for (const auto& [node, log] : logs_) {
      if (newest == nullptr || (!led && log->config_epoch() > newest->config_epoch())) newest = log;
    }
    if (!led && group_ != kMetaGroup && group_.value() < meta_.replicas_size()) {
      const v1::ReplicaReport& report = meta_.replicas(group_.value());
      if (newest == nullptr || report.config_epoch() > newest->config_epoch()) {
        for (const v1::Replica& voter : report.voters()) AddVoter(voter, &voters_);
        return;
      }
    }
    if (newest == nullptr) return;
    for (const v1::Replica& voter : newest->voters()) AddVoter(voter, &voters_);
    for (const v1::Replica& voter : newest->outgoing()) AddVoter(voter, &outgoing_);
  }

  void AddVoter(const v1::Replica& voter, NodeNumbers* half) {
    const uint32_t node = voter.node();
    half->insert(node);
    if (!Answers(node) || nodes_[node].status->store_id() != voter.store()) return;
    if (IsRetired(meta_, NodeId(node), ReplicaId(voter.store()))) return;
    running_.insert(node);
    if (!IsCaughtUp(node)) return;
    caught_up_.insert(node);
    const bool unfit = nodes_[node].IsUnfit() && !GRAPHDB_MUTANT("rule-H4.unfit-is-not-current");
    if (!IsDamaged(node) && !unfit && !HasOlderConfig(node)) current_.insert(node);
  }

  // Until a voter learns that a config is committed, it needs a majority of the previous one.
  bool HasOlderConfig(uint32_t node) const {
    if (!leader_.has_value() || !logs_.contains(*leader_) || !logs_.contains(node)) return false;
    return logs_.at(node)->config_epoch() < logs_.at(*leader_)->config_epoch() &&
           !GRAPHDB_MUTANT("rule-H1.has-the-config");
  }

  bool IsCaughtUp(uint32_t node) const {
    // A healthy node votes in all of its groups, and is not far behind in any.
    if (!nodes_[node].replicas.has_value()) return nodes_[node].status->health() == v1::HEALTHY;
    const auto found = logs_.find(node);
    if (found == logs_.end()) return false;
    const v1::ReplicaLog& log = *found->second;
    if (log.receives_snapshot() || log.lag() > kLagEntriesMax ||
        commit_ > log.last_index() + kLagEntriesMax) {
      return false;
    }
    if (!leader_.has_value() || node == *leader_) return true;
    const auto is_for_node = [&](const v1::ReplicaTransfer& transfer) {
      return transfer.group() == group_.value() && transfer.to() == nodes_[node].name;
    };
    const auto leader = logs_.find(*leader_);
    const bool needs_snapshot =
        leader != logs_.end() && leader->second->first_index() > log.last_index() + 1;
    const bool stuck = leader != logs_.end() &&
                       absl::c_linear_search(leader->second->stuck_nodes(), node) &&
                       !GRAPHDB_MUTANT("rule-H4.stuck-is-behind");
    return !log.leaderless() && !needs_snapshot && !stuck &&
           absl::c_none_of(nodes_[*leader_].status->transfers(), is_for_node);
  }

  void FindTarget() {
    if (!HasTopology(meta_)) return;
    if (group_ != kMetaGroup) {
      const auto& placed = meta_.topology().shards(group_.value()).nodes();
      target_.insert(placed.begin(), placed.end());
      return;
    }
    const WantedReplicas wanted = Wanted(kMetaGroup, meta_);
    for (const auto& [replica, node] : wanted.voters) target_.insert(node.value());
    // Unless a member stands by, the vote of a replaced node is vacant until it starts.
    for (int i = 0; i < meta_.topology().members_size(); ++i) {
      const bool active = meta_.topology().members(i).standing() == v1::Member::ACTIVE;
      const bool vacant = wanted.learners.empty() && target_.size() < kMetaVoters;
      if (active && vacant && AwaitsReplacement(meta_, NodeId(i))) target_.insert(i);
    }
  }

  const ShardId group_;
  const v1::MetaStateView& meta_;
  const std::vector<NodeReport>& nodes_;
  std::map<uint32_t, const v1::ReplicaLog*> logs_;  // by node
  std::optional<uint32_t> leader_;
  uint64_t commit_ = 0;  // the highest that a replica knows
  NodeNumbers voters_;
  NodeNumbers outgoing_;
  NodeNumbers target_;     // empty before cluster version 4
  NodeNumbers running_;    // voters of either half whose stores have answered
  NodeNumbers caught_up_;  // those of them that have caught up
  NodeNumbers current_;    // those of them that are also intact
};

// Empty if no node has a zone.
std::map<std::string, v1::ZoneStatus> ZonesOf(const v1::Topology& topology) {
  std::map<std::string, v1::ZoneStatus> zones;
  for (const v1::Member& member : topology.members()) {
    if (member.standing() == v1::Member::REMOVED) continue;
    zones[member.zone()].set_name(member.zone());
    zones[member.zone()].add_nodes(member.name());
  }
  if (zones.size() == zones.count("")) zones.clear();
  return zones;
}

// A node without a zone may be in any.
bool MayBeInZone(const v1::Topology& topology, uint32_t node, const std::string& zone) {
  if (node >= static_cast<uint32_t>(topology.members_size())) return true;
  const std::string& own = topology.members(static_cast<int>(node)).zone();
  return own.empty() || own == zone;
}

}  // namespace

v1::ClusterHealth JudgeHealth(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes) {
  std::vector<ShardId> groups = {kMetaGroup};
  for (uint32_t i = 0; i < meta.num_shards(); ++i) groups.emplace_back(static_cast<uint16_t>(i));
  std::map<std::string, v1::ZoneStatus> zones = ZonesOf(meta.topology());
  std::vector<v1::NodeDuty> duties(nodes.size());
  v1::ClusterHealth health;
  for (const ShardId group : groups) {
    const GroupCensus census(group, meta, nodes);
    *health.add_groups() = census.Describe();
    for (uint32_t node = 0; node < nodes.size(); ++node) {
      if (!nodes[node].removed && !census.CanSpare(node)) duties[node].add_needed_by(group.value());
    }
    for (auto& entry : zones) {
      const auto fails = [&](uint32_t node) {
        return MayBeInZone(meta.topology(), node, entry.first);
      };
      if (!census.Survives(fails)) entry.second.add_groups_lost(group.value());
    }
  }
  for (size_t node = 0; node < nodes.size(); ++node) {
    if (nodes[node].removed) continue;
    duties[node].set_node(nodes[node].name);
    *health.add_nodes() = std::move(duties[node]);
  }
  for (auto& [name, zone] : zones) {
    absl::c_sort(*zone.mutable_groups_lost());
    *health.add_zones() = std::move(zone);
  }
  AddAdvice(meta, nodes, &health);
  return health;
}

}  // namespace graphdb::cluster::admin
