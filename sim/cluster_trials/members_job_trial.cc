// The job behind the `node` commands, among nodes that are down, return late or run with another
// store, and beside a rival command (rules P1 and H3).
#include <map>

#include "absl/algorithm/container.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

class MembersJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  static constexpr uint64_t kRivalsRepairMs = 7000;

  void Run() override {
    DrawDownNodes(5);
    strangers_ = Those(Running(), [this](uint32_t node) { return node != 0 && OneIn(8); });
    for (v1::Member& member : *meta_.topology().mutable_members()) member.clear_zone();
    const NodeNumbers draining =
        Those(meta_.Listed(), [this](uint32_t n) { return !meta_.IsActive(n); });
    const uint32_t dice = Below(draining.empty() ? 7 : 11);
    if (dice == 0) RefuseOnStandaloneNode();
    if (dice == 1 || dice == 2) Replace(Pick(meta_.Listed()));
    if (dice == 3 || dice == 4) Move();
    if (dice == 5 || dice == 6) Balance();
    if (dice > 6) Remove(Pick(draining));
    Expect(!rival_has_run_ || meta_.topology().repair_after_ms() == kRivalsRepairMs,
           "it has undone a rival command");
    Execute("membership { list: true }");
    const v1::MembershipState& state = answer_.membership();
    Expect(absl::c_equal(meta_.Listed(), state.nodes(),
                         [this](uint32_t node, const auto& shown) { return Fits(node, shown); }),
           "a node is listed wrongly");
    for (const v1::ShardPlacement& shard : state.shards()) {
      const NodeNumbers voters = LiveVoters(shard.shard());
      Expect(AreNamesOf(shard.voters(), voters) &&
                 shard.settled() == (voters == meta_.Placed(shard.shard()) &&
                                     voters == meta_.Voters(shard.shard())),
             "a shard is listed wrongly");
    }
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    if (node == late_ && node_.loop.now() < returns_at_) return std::nullopt;
    NodeAnswer answer = JobTrial::AnswerAsNode(node, request);
    if (strangers_.contains(node)) answer->mutable_status()->set_store_id(7);
    if (!request.has_replica_logs()) return answer;
    v1::ReplicaLogs& logs = *answer->mutable_replica_logs();
    logs.set_store(meta_.StoreOf(node));
    logs.set_topology_revision(meta_.topology().revision());
    if (node != 0) return answer;
    for (const ShardId group : meta_.Groups()) {
      v1::ReplicaLog& log = *logs.add_logs();
      log.set_group(group.value());
      log.set_settled_leader(leaders_confirm_);
      meta_.AddReplicas({0}, log.mutable_voters());
    }
    return answer;
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    if (request.has_put_topology() && has_rival_ && !std::exchange(rival_has_run_, true)) {
      meta_.topology().set_revision(meta_.topology().revision() + 1);
      meta_.topology().set_repair_after_ms(kRivalsRepairMs);
    }
    return JobTrial::AnswerAsMeta(request);
  }

  bool RunsWithItsStore(uint32_t node) const {
    return !down_.contains(node) && !strangers_.contains(node);
  }

  NodeNumbers LiveVoters(uint32_t shard) const {
    NodeNumbers voters;
    for (const v1::Replica& voter : meta_.state.replicas(shard).voters()) {
      if (voter.store() == meta_.StoreOf(voter.node())) voters.insert(voter.node());
    }
    return voters;
  }

  bool Fits(uint32_t node, const v1::MemberInfo& shown) const {
    uint32_t votes = 0;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard)
      votes += static_cast<uint32_t>(LiveVoters(shard).count(node));
    auto state = meta_.CanHold(node) ? v1::MemberInfo::REPLACING : v1::MemberInfo::JOINING;
    if (meta_.HasJoined(node)) state = v1::MemberInfo::ACTIVE;
    if (!meta_.IsActive(node)) {
      state = votes == 0 && leaders_confirm_ ? v1::MemberInfo::DRAINED : v1::MemberInfo::DRAINING;
    }
    return shown.name() == NameOfNode(node) && shown.state() == state &&
           shown.replicas() == votes &&
           shown.store_id() == (meta_.HasJoined(node) ? meta_.StoreOf(node) : 0);
  }

  void RefuseOnStandaloneNode() {
    node_.options.standalone = true;
    Execute("membership { add { name: 'x' raft_address: 'x:1' client_address: 'x:2' } }");
    Expect(absl::IsFailedPrecondition(status_), "a node without a port for peers gets a peer");
  }

  void Replace(uint32_t node) {
    const MetaModel before = meta_;
    bool others_suffice = true;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      const auto stays = [&](uint32_t n) { return n != node && LiveVoters(shard).contains(n); };
      others_suffice = others_suffice && AreMost(meta_.Voters(shard), stays);
    }
    const bool meant = !OneIn(4);
    Execute(absl::StrCat("membership { replace { name: '", NameOfNode(node), "' ",
                         meant ? "" : "store_id: 3", " } }"));
    const bool has_effect = meant && before.HasJoined(node);
    const bool allowed = !has_effect || (!RunsWithItsStore(node) && others_suffice);
    Expect(status_.ok() == allowed &&
               (meta_.StoreOf(node) != before.StoreOf(node)) == (has_effect && allowed),
           "it wrongly retires or keeps a store");
  }

  void Remove(uint32_t node) {
    bool votes = false;
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      votes = votes || meta_.Voters(shard).contains(node);
    }
    Execute("membership { remove: '" + NameOfNode(node) + "' }");
    // A rival may have cancelled the drain since the leaders were asked.
    const bool allowed = !votes && leaders_confirm_ && !has_rival_;
    Expect(status_.ok() == allowed && meta_.Listed().contains(node) != allowed,
           "it wrongly removes or keeps a node");
  }

  // The command waits some seconds for the only node that can take the replica.
  void Move() {
    const NodeNumbers others = meta_.Where([this](uint32_t node) {
      return meta_.IsActive(node) && meta_.HasJoined(node) && !meta_.Placed(0).contains(node);
    });
    if (others.empty()) return;
    const uint32_t to = late_ = Pick(others);
    returns_at_ = Duration::Seconds(OneOf({0, 3}));
    Execute(absl::StrCat("membership { move { from: '", NameOfNode(Pick(meta_.Placed(0))),
                         "' to: '", NameOfNode(to), "' } }"));
    Expect(status_.ok() == RunsWithItsStore(to) && meta_.Placed(0).contains(to) == status_.ok(),
           "it does not move a replica exactly if its destination runs");
  }

  // One lost answer does not change the plan.
  void Balance() {
    late_ = Below(meta_.size());
    returns_at_ = Duration::Milliseconds(100);
    node_.options.replication_factor = 1;
    node_.options.replication_factor_given = OneIn(2);
    const MetaModel before = meta_;
    const uint32_t factor = meta_.topology().replication_factor();
    const bool dry = OneIn(4);
    Execute(dry ? "membership { balance { dry_run: true } }" : "membership { balance {} }");
    const NodeNumbers absent = meta_.Where([&](uint32_t node) {
      return meta_.IsActive(node) && (meta_.HasJoined(node) || meta_.AwaitsReplacement(node)) &&
             !RunsWithItsStore(node);
    });
    if (!Expect(status_.ok() || !absent.empty(), "it is refused") || !status_.ok()) return;
    Expect(AreNamesOf(answer_.membership().passed_over(), absent),
           "it passes the wrong nodes over");
    Expect(answer_.membership().replication_factor() ==
               (factor == 0 && node_.options.replication_factor_given ? 1 : factor),
           "it has the wrong replication factor");
    for (uint32_t shard = 0; shard < meta_.shards(); ++shard) {
      for (const uint32_t node : meta_.Placed(shard)) {
        Expect(before.Placed(shard).contains(node) || (!dry && !absent.contains(node)),
               "a dry run has an effect, or a node that is down receives a replica");
      }
    }
  }

  const bool leaders_confirm_ = !OneIn(3);
  const bool has_rival_ = OneIn(3);
  bool rival_has_run_ = false;
  NodeNumbers strangers_;  // they run with a store that is not known
  uint32_t late_ = 0;
  Duration returns_at_;
};

}  // namespace

std::string TryMembershipJob(Random& rng) { return ClusterTrial::Try<MembersJobTrial>(rng); }

}  // namespace graphdb::sim
