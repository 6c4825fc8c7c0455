// Rules H1 and H4 for random nodes and replicas. The trial draws what is true of each, composes the
// answers that the nodes would give, and derives the expected health from the truth.
#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/cluster/admin/health.h"
#include "core/cluster/topology/placement.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

using Health = v1::GroupHealth;

constexpr uint64_t kCommit = 10'000;
constexpr uint64_t kLagMax = 5'000;  // cluster.lag_entries_max
constexpr uint64_t kEpoch = 50;

struct Group {
  bool Votes(uint32_t node) const { return voters.contains(node) || outgoing.contains(node); }
  bool HasMajority(NodeTest counts) const {
    return AreMost(voters, counts) && (outgoing.empty() || AreMost(outgoing, counts));
  }
  bool HasMajorityIn(const NodeNumbers& nodes) const {
    return HasMajority([&nodes](uint32_t node) { return nodes.contains(node); });
  }

  ShardId id;
  NodeNumbers voters, outgoing, target;
  NodeNumbers retired;  // voters whose stores have been given up
  std::optional<uint32_t> leader;
  bool settled = true;
  NodeNumbers running, caught_up, current, damaged;
  NodeNumbers outdated;  // voters with an older config than their leader
  Health::State state = Health::WHOLE;
};

class HealthTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    for (uint32_t node = 0; node < meta_.size(); ++node) DrawNode(node);
    for (const ShardId id : meta_.Groups()) groups_.push_back(DrawGroup(id));
    health_ = cluster::admin::JudgeHealth(meta_.state, reports_);
    if (!Expect(health_.groups_size() == static_cast<int>(groups_.size()), "a group is missing")) {
      return;
    }
    for (int i = 0; i < health_.groups_size(); ++i) JudgeGroup(groups_[i], health_.groups(i));
    JudgeDuties();
    JudgeZones();
    if (ok()) JudgeAdvice();
  }

  std::string Situation() const override {
    std::string text = absl::StrCat("reported: ", health_.ShortDebugString(),
                                    "\n    meta: ", meta_.state.ShortDebugString());
    for (const cluster::admin::NodeReport& report : reports_) {
      absl::StrAppend(&text, "\n    ", report.name, ": ", report.damage.ShortDebugString(), " ",
                      report.status.value_or(v1::NodeStatus()).ShortDebugString(), " ",
                      report.replicas.value_or(v1::ReplicaLogs()).ShortDebugString());
    }
    return text;
  }

  // ---- the truth ----

  bool Mishap() { return OneIn(rarity_); }
  bool Answers(uint32_t node) const { return reports_[node].status.has_value(); }
  bool TellsLogs(uint32_t node) const { return reports_[node].replicas.has_value(); }

  void DrawNode(uint32_t node) {
    cluster::admin::NodeReport& report = reports_.emplace_back();
    report.name = NameOfNode(node);
    report.removed = meta_.member(node).standing() == v1::Member::REMOVED;
    if (Mishap() && OneIn(2)) report.damage.set_files("bad checksum");
    report.link_is_faulty = Mishap();
    if (report.removed || Mishap() || Mishap() || (!meta_.HasJoined(node) && !OneIn(4))) return;
    v1::NodeStatus& status = report.status.emplace();
    // It may still run with a retired store, or already with one that is not known.
    const bool has_other = node != 0 && (Mishap() || (meta_.AwaitsReplacement(node) && OneIn(2)));
    status.set_store_id(has_other ? meta_.StoreOf(node) - 100 : meta_.StoreOf(node));
    if (Mishap()) status.mutable_fitness()->set_fault(v1::NodeFitness::SLOW_DISK);
    if (Mishap()) status.set_health(OneIn(2) ? v1::NODE_DRAINING : v1::DEGRADED);
    if (!Mishap()) report.replicas.emplace();
  }

  NodeNumbers TargetOf(ShardId id) const {
    if (id != kMetaGroup) return meta_.Placed(id.value());
    const cluster::WantedReplicas wanted = cluster::Wanted(id, meta_.state);
    NodeNumbers target;
    for (const auto& [replica, node] : wanted.voters) target.insert(node.value());
    for (uint32_t node = 0; node < meta_.size() && wanted.learners.empty(); ++node) {
      if (meta_.IsActive(node) && meta_.AwaitsReplacement(node) && target.size() < 5) {
        target.insert(node);
      }
    }
    return target;
  }

  Group DrawGroup(ShardId id) {
    Group group;
    group.id = id;
    group.target = TargetOf(id);
    const NodeNumbers known = Those(meta_.Listed(), [this](uint32_t node) {
      return meta_.HasJoined(node) || meta_.AwaitsReplacement(node);
    });
    group.voters = Those(known, [&](uint32_t n) { return group.target.contains(n) != Mishap(); });
    if (group.voters.empty()) group.voters.insert(0);
    if (Mishap()) group.outgoing = Those(known, [this](uint32_t) { return OneIn(2); });
    group.retired = Those(known, [this](uint32_t node) { return !meta_.HasJoined(node); });
    const uint32_t candidate = Pick(group.voters);
    if (Answers(candidate) && !Mishap()) group.leader = candidate;
    DrawLogs(&group);
    for (uint32_t node = 0; node < meta_.size(); ++node) {
      v1::Damage& damage = reports_[node].damage;
      if (Mishap() && OneIn(2)) damage.add_groups(id.value());
      if (!damage.files().empty() || absl::c_linear_search(damage.groups(), uint32_t{id.value()})) {
        group.damaged.insert(node);
      }
    }
    Conclude(&group);
    return group;
  }

  void AddVoters(const Group& group, const NodeNumbers& nodes,
                 google::protobuf::RepeatedPtrField<v1::Replica>* replicas) const {
    meta_.AddReplicas(nodes, replicas);
    for (v1::Replica& replica : *replicas) {
      if (group.retired.contains(replica.node())) replica.set_store(replica.store() - 100);
    }
  }

  v1::ReplicaLog* AddLog(uint32_t node, const Group& group, bool knows_config) {
    v1::ReplicaLog* const log = reports_[node].replicas->add_logs();
    log->set_group(group.id.value());
    log->set_term(7);
    log->set_commit(kCommit);
    log->set_last_index(kCommit);
    log->set_config_epoch(knows_config ? kEpoch : kEpoch - 1);
    AddVoters(group, knows_config ? group.voters : NodeNumbers{node}, log->mutable_voters());
    if (knows_config) AddVoters(group, group.outgoing, log->mutable_outgoing());
    return log;
  }

  void Claim(uint32_t node, ShardId id) {
    v1::NodeStatus& status = *reports_[node].status;
    id == kMetaGroup ? status.set_meta_leader(true) : status.add_shards_led(id.value());
  }

  void DrawLogs(Group* group) {
    v1::ReplicaLog* leader = nullptr;
    if (group->leader.has_value()) Claim(*group->leader, group->id);
    if (group->leader.has_value() && TellsLogs(*group->leader)) {
      leader = AddLog(*group->leader, *group, /*knows_config=*/true);
      group->settled = group->outgoing.empty() && !Mishap();
      leader->set_settled_leader(group->settled);
      leader->set_first_index(OneIn(2) ? 1 : kCommit - 100);
      group->caught_up.insert(*group->leader);
    }
    // Without a leader, the meta group's report or the newest replica has the config.
    const bool by_report = leader == nullptr && group->id != kMetaGroup && OneIn(4);
    bool is_known = leader != nullptr;
    for (uint32_t node = meta_.size(); node-- > 0;) {
      if (Answers(node) && !TellsLogs(node) && reports_[node].status->health() == v1::HEALTHY) {
        group->caught_up.insert(node);
      }
      if (!TellsLogs(node) || node == group->leader || !group->Votes(node) || Mishap()) continue;
      v1::ReplicaLog* const log =
          AddLog(node, *group, !by_report && (!is_known || !OneIn(leader != nullptr ? 8 : 2)));
      is_known = !by_report;
      if (leader != nullptr && Mishap()) {
        log->set_term(6);  // a deposed leader, whose last config never committed
        if (log->config_epoch() != kEpoch) log->set_config_epoch(kEpoch + 1);
        Claim(node, group->id);
      }
      if (leader != nullptr && log->config_epoch() < kEpoch) group->outdated.insert(node);
      if (DrawProgress(node, *group, log, leader)) group->caught_up.insert(node);
    }
    if (is_known) return;
    group->outgoing.clear();
    if (group->id == kMetaGroup) return group->voters.clear();
    v1::ReplicaReport& report = *meta_.state.mutable_replicas(group->id.value());
    report.set_config_epoch(kEpoch);
    report.clear_voters();
    AddVoters(*group, group->voters, report.mutable_voters());
  }

  // Returns whether the follower has caught up. `leader` is null if its log is not known.
  bool DrawProgress(uint32_t node, const Group& group, v1::ReplicaLog* log,
                    v1::ReplicaLog* leader) {
    if (!Mishap() && !Mishap()) return true;
    const uint64_t beyond = Below(2);
    switch (Below(7)) {
      case 0:
        log->set_receives_snapshot(true);
        return false;
      case 1:
        log->set_lag(kLagMax + beyond);
        return beyond == 0;
      case 2:
        log->set_last_index(kCommit - kLagMax - beyond);
        return beyond == 0 && (leader == nullptr || leader->first_index() == 1);
      case 3:
        log->set_last_index(kCommit - 101 - beyond);
        return beyond == 0 || leader == nullptr || leader->first_index() == 1;
      case 4:
        log->set_leaderless(true);
        return !group.leader.has_value();
      case 5:
        if (leader != nullptr) leader->add_stuck_nodes(node);
        return leader == nullptr;
      default:
        if (!group.leader.has_value()) return true;
        v1::ReplicaTransfer& transfer = *reports_[*group.leader].status->add_transfers();
        transfer.set_group(beyond == 0 ? 999 : group.id.value());
        transfer.set_to(NameOfNode(node));
        return beyond == 0;
    }
  }

  bool Serves(const Group& group) const {
    return group.leader.has_value() && (!group.damaged.contains(*group.leader) ||
                                        absl::c_includes(group.damaged, group.voters));
  }

  void Conclude(Group* group) const {
    group->running = meta_.Where([&](uint32_t node) {
      return group->Votes(node) && !group->retired.contains(node) && Answers(node) &&
             reports_[node].status->store_id() == meta_.StoreOf(node);
    });
    group->caught_up =
        Those(group->running, [&](uint32_t n) { return group->caught_up.contains(n); });
    group->current = Those(group->caught_up, [&](uint32_t node) {
      return !group->damaged.contains(node) && !group->outdated.contains(node) &&
             !reports_[node].status->has_fitness();
    });
    if (group->current.size() < std::max(group->voters.size(), group->target.size())) {
      group->state = Health::SHORT;
    }
    if (!Serves(*group) || !group->HasMajorityIn(group->caught_up)) group->state = Health::STALLED;
    if (!group->HasMajorityIn(group->running)) group->state = Health::NO_MAJORITY;
  }

  // ---- expectations ----

  NodeNumbers Behind(const Group& group) const {
    return Those(group.running, [&](uint32_t node) { return !group.current.contains(node); });
  }
  NodeNumbers Down(const Group& group) const {
    return meta_.Where([&](uint32_t n) { return group.Votes(n) && !group.running.contains(n); });
  }
  NodeNumbers Coming(const Group& group, bool answering) const {
    return Those(group.target,
                 [&](uint32_t n) { return !group.Votes(n) && Answers(n) == answering; });
  }

  void JudgeGroup(const Group& group, const Health& shown) {
    Expect(shown.group() == group.id.value() && shown.state() == group.state &&
               shown.replicas_wanted() == group.target.size() &&
               shown.leader() == (group.leader.has_value() ? NameOfNode(*group.leader) : ""),
           "a group has the wrong state or leader");
    Expect(AreNamesOf(shown.current(), group.current) &&
               AreNamesOf(shown.behind(), Behind(group)) && AreNamesOf(shown.down(), Down(group)) &&
               AreNamesOf(shown.copying(), Coming(group, true)) &&
               AreNamesOf(shown.awaited(), Coming(group, false)),
           "a replica is in the wrong list");
  }

  // The group must keep a majority, also among the voters that it is about to have.
  bool CanSpare(const Group& group, uint32_t spared) const {
    const auto stays = [&](uint32_t node) {
      return node != spared && Answers(node) &&
             reports_[node].status->health() != v1::NODE_DRAINING &&
             (group.current.contains(node) || !group.Votes(node));
    };
    const NodeNumbers next =
        Those(group.target, [&](uint32_t node) { return group.Votes(node) || Answers(node); });
    return Serves(group) && group.settled && group.HasMajority(stays) &&
           (next.empty() || AreMost(next, stays));
  }

  void JudgeDuties() {
    const auto is_right = [this](uint32_t node, const v1::NodeDuty& duty) {
      std::vector<uint32_t> needing;
      for (const Group& group : groups_) {
        if (!CanSpare(group, node)) needing.push_back(group.id.value());
      }
      return duty.node() == NameOfNode(node) && absl::c_equal(needing, duty.needed_by());
    };
    Expect(absl::c_equal(meta_.Listed(), health_.nodes(), is_right),
           "it misjudges whether a node may stop");
  }

  // A node without a zone may be in any.
  void JudgeZones() {
    std::map<std::string, NodeNumbers> zones;
    for (const uint32_t node : meta_.Listed()) zones[meta_.member(node).zone()].insert(node);
    if (zones.size() == 1 && zones.contains("")) zones.clear();
    const auto is_right = [this](const auto& zone, const v1::ZoneStatus& shown) {
      std::set<uint32_t> lost;
      for (const Group& group : groups_) {
        const NodeNumbers left = Those(group.current, [&](uint32_t node) {
          return !meta_.member(node).zone().empty() && !zone.second.contains(node);
        });
        if (!group.HasMajorityIn(left)) lost.insert(group.id.value());
      }
      return shown.name() == zone.first && AreNamesOf(shown.nodes(), zone.second) &&
             absl::c_equal(lost, shown.groups_lost());
    };
    Expect(absl::c_equal(zones, health_.zones(), is_right), "it misjudges whether a zone may fail");
  }

  bool Advises(const std::string& text) const {
    return absl::c_any_of(health_.remedies(),
                          [&](const std::string& one) { return absl::StrContains(one, text); });
  }

  // A voter that is running, although it does not count.
  bool IsGray(const Group& group, uint32_t node) const {
    if (!group.Votes(node) || group.damaged.contains(node)) return false;
    return Answers(node) ? group.running.contains(node) && reports_[node].status->has_fitness()
                         : reports_[node].link_is_faulty;
  }

  void JudgeAdvice() {
    std::set<int> problems;
    bool lost = false;
    bool gray = false;
    bool extinct = false;
    for (const Group& group : groups_) {
      if (group.state != Health::WHOLE) problems.insert(group.state);
      if (!Coming(group, false).empty()) problems.insert(-1);
      extinct = extinct || group.running.empty();
      if (group.state != Health::NO_MAJORITY) continue;
      lost = true;
      gray = gray || !meta_.Where([&](uint32_t node) { return IsGray(group, node); }).empty();
    }
    Expect(health_.problems_size() == static_cast<int>(problems.size()) &&
               health_.remedies().empty() == problems.empty(),
           "the problems or the remedies do not fit the groups");
    const bool is_dire = lost && !gray;
    Expect(Advises("cluster recover --lost") == (is_dire && !extinct) &&
               Advises("into a new cluster") == (is_dire && extinct),
           "it wrongly advises a recovery or a restore, or fails to");
    for (const uint32_t node : meta_.Listed()) {
      if (!is_dire) JudgeAdviceFor(node);
      Expect(!is_dire || Answers(node) || !meta_.HasJoined(node) || Advises(NameOfNode(node)),
             "the advice for a lost majority omits a silent member");
    }
  }

  void JudgeAdviceFor(uint32_t node) {
    bool damaged = false;
    bool no_source = false;
    bool gray = false;
    bool troubled = false;
    for (const Group& group : groups_) {
      if (group.state == Health::WHOLE && Coming(group, false).empty()) continue;
      const bool has_damage = group.Votes(node) && group.damaged.contains(node);
      damaged = damaged || has_damage;
      no_source = no_source || (has_damage && absl::c_includes(group.damaged, group.voters) &&
                                absl::c_includes(group.damaged, group.outgoing));
      gray = gray || IsGray(group, node);
      troubled = troubled || ((group.Votes(node) || group.target.contains(node)) &&
                              !group.current.contains(node));
    }
    const std::string name = NameOfNode(node);
    Expect(Advises(name) == troubled, "the advice names a sound node, or omits a troubled one");
    Expect(Advises("node rebuild " + name) == (damaged && !no_source) &&
               Advises(name + " is damaged, and no other") == no_source,
           "the advice for a damaged node is wrong");
    Expect(Advises(name + " is running, but") == (gray && !damaged),
           "the advice for an unfit node is wrong");
    const size_t others =
        meta_.Where([&](uint32_t n) { return n != node && meta_.CanHold(n); }).size();
    const bool is_needed = meta_.IsPlaced(node) && others < meta_.topology().replication_factor();
    Expect(!is_needed || !(Advises("node remove " + name) || Advises("node drain " + name)),
           "it advises a command that would be refused");
    Expect(!Advises("node replace " + name) || (meta_.HasJoined(node) && meta_.IsActive(node)),
           "it advises to replace a node that has no store or is leaving");
  }

  MetaModel meta_{rng_};
  const uint64_t rarity_ = OneOf<uint64_t>({8, 16, 40});
  std::vector<cluster::admin::NodeReport> reports_;
  std::vector<Group> groups_;
  v1::ClusterHealth health_;
};

}  // namespace

std::string TryHealth(Random& rng) { return ClusterTrial::Try<HealthTrial>(rng); }

}  // namespace graphdb::sim
