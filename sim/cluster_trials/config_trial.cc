// Rule P1 for a random config of a group: which replicas it should have, its next step towards
// them, and when a draining node has left it for good.
#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/members/config_step.h"
#include "core/cluster/members/topology_sync.h"
#include "core/cluster/members/voter_census.h"
#include "core/cluster/topology/placement.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

NodeNumbers NodesOf(const raft::MemberSet& members) {
  NodeNumbers nodes;
  for (const auto& [replica, node] : members) nodes.insert(node.value());
  return nodes;
}

std::string TextOf(const raft::Config& config) {
  std::string text = "voters";
  for (const auto& [replica, node] : config.voters) absl::StrAppend(&text, " ", replica.value());
  text += ", learners";
  for (const auto& [replica, node] : config.learners) absl::StrAppend(&text, " ", replica.value());
  return text;
}

class ConfigTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    status_.shard = OneIn(2) ? kMetaGroup : ShardId(0);
    const uint32_t last = meta_.size() - 1;
    if (IsMeta() && last >= 3 && meta_.HasJoined(last) && OneIn(2)) {
      meta_.topology().mutable_members(last)->set_standing(v1::Member::DRAINING);
      successor_ = Pick(NodesOf(cluster::Wanted(kMetaGroup, meta_.state).voters));
    }
    const cluster::WantedReplicas wanted = cluster::Wanted(status_.shard, meta_.state);
    voters_ = NodesOf(wanted.voters);
    learners_ = NodesOf(wanted.learners);
    IsMeta() ? JudgeMetaVoters() : JudgeShardVoters();
    successor_ == 0 ? DrawConfig() : DrawWaitingDrain();
    next_ = cluster::NextConfig(status_, meta_.state, [this](NodeId node) {
              return heard_.contains(node.value());
            }).value_or(status_.config);
    if (!JudgeCleanUp()) JudgeStep();
  }

  std::string Situation() const override {
    return absl::StrCat("group ", status_.shard.value(), " wants ", absl::StrJoin(voters_, ", "),
                        "; heard: ", absl::StrJoin(heard_, ", "),
                        "; caught up: ", absl::StrJoin(caught_up_, ", "),
                        "\n    config: ", TextOf(status_.config), "\n    next: ", TextOf(next_),
                        "\n    meta: ", meta_.state.ShortDebugString());
  }

  bool IsMeta() const { return status_.shard == kMetaGroup; }
  NodeNumbers ActiveMembers() const {
    return meta_.Where([this](uint32_t n) { return meta_.IsActive(n) && meta_.HasJoined(n); });
  }

  void JudgeMetaVoters() {
    const NodeNumbers active = ActiveMembers();
    const size_t factor = meta_.topology().replication_factor();
    const size_t most =
        std::min(active.size(), factor == 0 ? SIZE_MAX : std::max<size_t>(5, factor));
    std::set<std::string> zones;
    for (const uint32_t node : active) zones.insert(meta_.member(node).zone());
    const bool by_zones = factor != 0 && !zones.contains("") && zones.size() >= 3;
    Expect(absl::c_includes(active, voters_) && voters_.size() <= most &&
               voters_.size() >= (by_zones ? 3 : most),
           "the meta group wants the wrong voters");
    Expect(learners_ == meta_.Where([this](uint32_t node) {
      return meta_.HasJoined(node) && !voters_.contains(node);
    }),
           "the meta group wants the wrong learners");
    for (const uint32_t node : voters_) {
      Expect(!by_zones || 2 * meta_.InZoneOf(node, voters_) < voters_.size(),
             "the meta group does not survive the loss of a zone");
    }
  }

  // Active members stand in for nodes that have never started, but not for replaced ones.
  void JudgeShardVoters() {
    const NodeNumbers placed = meta_.Placed(0);
    const auto has_joined = [this](uint32_t node) { return meta_.HasJoined(node); };
    const size_t vacant =
        Those(placed, [this](uint32_t node) { return meta_.AwaitsReplacement(node); }).size();
    complete_ = vacant == 0;
    Expect(absl::c_includes(voters_, Those(placed, has_joined)) &&
               absl::c_includes(ActiveMembers(), voters_) && learners_.empty() &&
               voters_.size() == std::min(placed.size() - vacant, ActiveMembers().size()),
           "a shard wants the wrong voters");
  }

  void DrawConfig() {
    status_.self = ReplicaId(meta_.StoreOf(0));
    status_.commit = LogIndex(10);
    status_.config.voters[status_.self] = NodeId(0);
    for (uint32_t node = 1; node < meta_.size(); ++node) {
      if (!OneIn(4)) heard_.insert(node);
      ReplicaId replica(meta_.StoreOf(node));
      const v1::Member& member = meta_.member(node);
      if (!member.retired_stores().empty() && OneIn(4)) {
        replica = ReplicaId(member.retired_stores(0));
      } else if (OneIn(60)) {
        replica = ReplicaId(replica.value() + 1000);  // the leader does not know this store yet
      } else if (!meta_.HasJoined(node)) {
        continue;
      }
      const uint32_t dice = Below(voters_.contains(node) ? 8 : IsMeta() ? 4 : 3);
      if (dice == 0 || (dice == 1 && !voters_.contains(node) && !IsMeta() && !OneIn(4))) continue;
      (dice == 1 ? status_.config.learners : status_.config.voters)[replica] = NodeId(node);
      raft::PeerStatus& peer = status_.peers[replica];
      const uint32_t progress = Below(5);
      peer.state = progress == 0 ? raft::ProgressState::kProbe : raft::ProgressState::kReplicate;
      peer.match = LogIndex(progress == 1 ? 9 : 10);
      if (progress > 1) caught_up_.insert(node);
    }
  }

  // A draining node votes in the meta group, and its successor has not caught up.
  void DrawWaitingDrain() {
    status_.self = ReplicaId(meta_.StoreOf(0));
    for (const v1::MetaMember& member : meta_.state.members()) {
      const uint32_t node = member.node();
      const bool votes = node == 0 || !meta_.IsActive(node) || voters_.contains(node);
      raft::Config& config = status_.config;
      (votes && node != successor_ ? config.voters
                                   : config.learners)[ReplicaId(member.store_id())] = NodeId(node);
      if (node != 0 && OneIn(4) == (node == successor_)) heard_.insert(node);
    }
  }

  // Retired voters and unwanted learners leave in a step of their own. Nothing else happens while
  // a voter is unknown. Returns whether one of the two is the case.
  bool JudgeCleanUp() {
    raft::Config clean = status_.config;
    bool has_unknown = false;
    for (const auto& [replica, node] : status_.config.Everyone()) {
      const uint32_t n = node.value();
      if (replica.value() < meta_.StoreOf(n)) clean.voters.erase(replica);
      if (replica.value() != meta_.StoreOf(n) || !(voters_.contains(n) || learners_.contains(n))) {
        clean.learners.erase(replica);
      }
      has_unknown = has_unknown || replica.value() > meta_.StoreOf(n);
    }
    if (clean == status_.config && !has_unknown) return false;
    Expect(next_ == clean, "the step does not remove exactly the useless replicas");
    return true;
  }

  void JudgeStep() {
    const NodeNumbers before = NodesOf(status_.config.voters);
    const NodeNumbers grown = meta_.Where([&](uint32_t node) {
      return before.contains(node) ||
             (voters_.contains(node) && caught_up_.contains(node) && heard_.contains(node));
    });
    const auto works = [this](const NodeNumbers& nodes) {
      return AreMost(nodes, [this](uint32_t node) { return node == 0 || heard_.contains(node); });
    };
    const auto is_wanted = [this](uint32_t n) {
      return voters_.contains(n) || learners_.contains(n);
    };
    NodeNumbers expected = grown;
    const NodeNumbers needed =
        Those(grown, [this](uint32_t n) { return n == 0 || voters_.contains(n); });
    if (complete_ && absl::c_includes(grown, voters_) && works(needed)) expected = needed;

    // A draining voter of the meta group does not wait for a successor that is down.
    const bool is_idle = expected == before && absl::c_includes(NodesOf(status_.config.Everyone()),
                                                                meta_.Where(is_wanted));
    const NodeNumbers active = Those(before, [this](uint32_t n) { return meta_.IsActive(n); });
    const auto is_coming = [&](uint32_t n) { return !before.contains(n) && heard_.contains(n); };
    if (IsMeta() && is_idle && absl::c_none_of(voters_, is_coming) && active.size() >= 3 &&
        works(active)) {
      expected = active;
    }
    Expect(NodesOf(next_.voters) == expected, "the step has the wrong voters");
    Expect(NodesOf(next_.learners) ==
               meta_.Where([&](uint32_t n) { return is_wanted(n) && !expected.contains(n); }),
           "the step has the wrong learners");
  }

  MetaModel meta_{rng_};
  raft::Status status_;
  raft::Config next_;
  NodeNumbers voters_;  // that the group should have
  NodeNumbers learners_;
  bool complete_ = true;
  uint32_t successor_ = 0;  // of a draining voter, if not 0
  NodeNumbers heard_;
  NodeNumbers caught_up_;
};

// Node 0 leads every group, or believes that it does. The last node is being drained.
class CensusTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    const bool leader_knows = !OneIn(8);
    answers_.resize(meta_.size());
    std::vector<ShardId> expected;
    for (const ShardId group : meta_.Groups()) {
      if (!DrawGroup(group) || !leader_knows) expected.push_back(group);
    }
    cluster::VoterCensus census(meta_.state);
    for (uint32_t node = 0; node < meta_.size(); ++node) {
      answers_[node].set_store(meta_.StoreOf(node));
      answers_[node].set_topology_revision(meta_.topology().revision() - (leader_knows ? 0 : 1));
      census.Add(answers_[node]);
    }
    Expect(census.GroupsHolding(NodeId(meta_.size() - 1)) == expected,
           "it misjudges in which groups a draining node may still vote");
  }

  // Returns whether a current leader confirms that the node has no vote.
  bool DrawGroup(ShardId group) {
    const uint32_t leaving = meta_.size() - 1;
    const NodeNumbers voters =
        meta_.Where([&](uint32_t node) { return node == 0 || OneIn(4) == (node == leaving); });
    const bool settled = !OneIn(6);
    const NodeNumbers following = meta_.Where([&](uint32_t node) {
      const uint32_t dice = node == 0 ? 3 : Below(6);
      if (dice == 0) return false;
      v1::ReplicaLog& log = *answers_[node].add_logs();
      log.set_group(group.value());
      log.set_term(dice == 1 ? 8 : 7);
      log.set_config_epoch(dice == 2 ? 21 : 20);
      log.set_settled_leader(node == 0 && settled);
      meta_.AddReplicas(voters, log.mutable_voters());
      return dice > 2;
    });
    return settled && !voters.contains(leaving) &&
           AreMost(voters, [&](uint32_t node) { return following.contains(node); });
  }

  std::string Situation() const override {
    std::string text;
    for (const v1::ReplicaLogs& answer : answers_) text += answer.ShortDebugString() + "; ";
    return text;
  }

  MetaModel meta_{rng_, /*plain=*/true};
  std::vector<v1::ReplicaLogs> answers_;
};

// Elections, changes of the topology and answers to earlier reads come in any order.
class SyncTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  struct Read {
    uint64_t revision = 0;
    cluster::TopologySync::Done done;
  };

  void Run() override {
    constexpr int kSteps = 30;
    for (int step = 0; step < kSteps; ++step) {
      const uint32_t dice = Below(8);
      if (dice == 0) ++committed_;
      if (dice == 1) applied_ = committed_;
      if (dice == 2) Elect();
      if (dice == 3 || dice == 4) AnswerOne(OneIn(3));
      Expect(!IsCurrent() || applied_ >= at_election_, "a leader lacks an earlier change");
    }
    applied_ = committed_;
    while (!reads_.empty()) AnswerOne(OneIn(2));
    IsCurrent();
    AnswerOne(/*fails=*/false);
    Expect(IsCurrent(), "a leader never becomes current");
  }

  bool IsCurrent() { return sync_.IsCurrent(ShardId(0), Term(term_), applied_); }
  void Elect() {
    ++term_;
    at_election_ = committed_;
  }
  void AnswerOne(bool fails) {
    if (reads_.empty()) return;
    const auto place = reads_.begin() + Below(reads_.size());
    const Read read = std::move(*place);
    reads_.erase(place);
    read.done(fails ? std::nullopt : std::optional(read.revision));
  }

  uint64_t committed_ = 1;
  uint64_t applied_ = 0;
  uint64_t at_election_ = 1;
  uint64_t term_ = 1;
  std::vector<Read> reads_;
  cluster::TopologySync sync_{[this](cluster::TopologySync::Done done) {
    reads_.push_back({committed_, std::move(done)});
  }};
};

}  // namespace

std::string TryConfigStep(Random& rng) { return ClusterTrial::Try<ConfigTrial>(rng); }
std::string TryVoterCensus(Random& rng) { return ClusterTrial::Try<CensusTrial>(rng); }
std::string TryTopologySync(Random& rng) { return ClusterTrial::Try<SyncTrial>(rng); }

}  // namespace graphdb::sim
