// The job behind `cluster recover`, on survivors with different logs and configs. Its plan must
// keep the best log, and its steps must come in the order that makes each of them safe (rule C4).
#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

class RecoverJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  enum Mishap : uint8_t { kRefusesForce, kNeverElected, kKeepsHolds, kMishaps = 12 };

  struct Group {
    std::map<uint32_t, v1::ReplicaLog> logs;  // of the survivors
    NodeNumbers voters;
    NodeNumbers outgoing;
    std::optional<uint32_t> forced;  // the node that has taken it over
    uint64_t forced_term = 0;
    Duration elected_at = Duration::Seconds(1'000'000);
  };

  void Run() override {
    const bool valid = DrawNodes();
    bool extinct = false;
    for (const ShardId id : meta_.Groups()) {
      DrawGroup(id.value());
      extinct = extinct || groups_[id.value()].logs.empty();
    }
    std::string command = absl::StrCat("recover { apply: ", applies_);
    for (const uint32_t node : lost_) command += " lost: '" + NameOfNode(node) + "'";
    const uint64_t revision = meta_.topology().revision();
    Execute(command + " }");
    if (valid && !extinct && applies_) return JudgeEffect();
    const auto is_forced = [](const auto& group) { return group.second.forced.has_value(); };
    Expect(absl::c_none_of(groups_, is_forced) && meta_.topology().revision() == revision,
           "a plan or a refused command has an effect");
    if (Expect(status_.ok() == (valid && !extinct), "it is wrongly accepted or refused") &&
        status_.ok()) {
      JudgePlan();
    }
  }

  // Returns whether the nodes are as the command says.
  bool DrawNodes() {
    DrawDownNodes(2);
    bool valid = true;
    for (const uint32_t node : meta_.Listed()) {
      const bool runs = !down_.contains(node);
      if (node != 0 && (runs || !meta_.HasJoined(node) ? OneIn(8) : !OneIn(12))) lost_.insert(node);
      if (runs && OneIn(20)) starting_.insert(node);
      if (runs && lost_.contains(node) && !OneIn(3)) wiped_.insert(node);
      if (runs && !lost_.contains(node)) survivors_.insert(node);
      const bool is_gone = !runs || wiped_.contains(node);
      valid = valid && !starting_.contains(node) &&
              (is_gone == lost_.contains(node) || !meta_.HasJoined(node));
    }
    return valid;
  }

  void DrawGroup(uint32_t id) {
    Group& group = groups_[id];
    const NodeNumbers joined = meta_.Where([this](uint32_t n) { return meta_.HasJoined(n); });
    group.voters = Those(joined, [this](uint32_t) { return !OneIn(4); });
    group.voters.insert(Pick(OneIn(8) ? joined : survivors_));
    if (OneIn(5)) group.outgoing = Those(joined, [this](uint32_t) { return OneIn(2); });
    const NodeNumbers holders =
        Those(survivors_, [&](uint32_t node) { return group.voters.contains(node) || OneIn(2); });
    const uint32_t knows_config = holders.empty() ? 0 : Pick(holders);
    for (const uint32_t node : holders) {
      v1::ReplicaLog& log = group.logs[node];
      log.set_group(id);
      log.set_commit(10 * Below(4) + node);
      log.set_last_index(50 + Below(10));
      log.set_last_term(3 + Below(2));
      log.set_term(log.last_term() + Below(4));
      const bool current = node == knows_config || OneIn(2);
      log.set_config_epoch(current ? 9 : 8);
      meta_.AddReplicas(current ? group.voters : NodeNumbers{node}, log.mutable_voters());
      if (current) meta_.AddReplicas(group.outgoing, log.mutable_outgoing());
    }
  }

  bool IsBroken(const Group& group) const {
    const auto survives = [this](uint32_t node) { return survivors_.contains(node); };
    return !AreMost(group.voters, survives) ||
           (!group.outgoing.empty() && !AreMost(group.outgoing, survives));
  }
  bool Serves(uint32_t id) const {
    return !IsBroken(groups_.at(id)) || node_.loop.now() >= groups_.at(id).elected_at;
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    v1::NodeResponse response;
    if (request.has_force_group() && mishap_ == kRefusesForce) {
      response.set_refusal("no");
      return response;
    }
    if (request.has_force_group()) Force(node, request.force_group());
    v1::ReplicaLogs& logs = *response.mutable_replica_logs();
    logs.set_store(meta_.StoreOf(node));
    logs.set_incomplete(starting_.contains(node));
    if (lost_.contains(node) && !wiped_.contains(node)) logs.add_logs();
    for (const auto& [id, group] : groups_) {
      if (!group.logs.contains(node)) continue;
      v1::ReplicaLog& log = *logs.add_logs() = group.logs.at(node);
      if (group.forced == node) log.set_last_term(group.forced_term + (Serves(id) ? 1 : 0));
    }
    return response;
  }

  void Force(uint32_t node, const v1::ForceGroup& force) {
    Group& group = groups_[force.group()];
    group.forced = node;
    group.forced_term = force.term();
    if (mishap_ != kNeverElected) group.elected_at = node_.loop.now() + Duration::Milliseconds(150);
    const auto is_lower = [&force](const auto& log) { return log.second.term() < force.term(); };
    Expect(IsBroken(group) && absl::c_all_of(group.logs, is_lower),
           "it takes over a group with a majority, or in a term that is not new");
    Expect(force.group() == kMetaGroup.value() || IsForked(),
           "a shard is taken over before the lost nodes are retired and a new history has begun");
  }

  bool IsForked() const {
    return meta_.state.history().forked_at() != 0 &&
           absl::c_none_of(lost_, [this](uint32_t node) { return meta_.HasJoined(node); });
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    if (Serves(kMetaGroup.value()) && node_.loop.now() >= meta_returns_at_) {
      return JobTrial::AnswerAsMeta(request);
    }
    v1::MetaResponse response;
    response.set_status(v1::SHARD_NOT_LEADER);
    return response;
  }

  v1::ShardResponse AnswerAsShard(uint32_t, const v1::ShardRequest& request) override {
    v1::ShardResponse response;
    const bool releases = request.control().has_release_hold();
    if (!Serves(request.shard()) || (releases && mishap_ == kKeepsHolds)) {
      response.set_status(v1::SHARD_NOT_LEADER);
      answer_delay_ = Duration::Milliseconds(500);
      return response;
    }
    if (releases) released_.insert(request.control().release_hold().id());
    for (const std::string id : {"earlier", "later", "reader"}) {
      v1::ShardHold& hold = *response.mutable_control()->add_holds();
      hold.set_id(id);
      hold.set_keeps_changes(id != "reader");
      hold.set_taken_at(id == "later" ? 1'000'000 : 1);
    }
    return response;
  }

  void JudgeEffect() {
    const bool forces =
        absl::c_any_of(groups_, [this](const auto& one) { return IsBroken(one.second); });
    const bool fails = mishap_ == kKeepsHolds || (forces && mishap_ <= kNeverElected);
    if (!Expect(status_.ok() != fails, "it wrongly reports success or failure") || fails) return;
    JudgePlan();
    Expect(IsForked() && answer_.recovery().history() == meta_.state.history().id(),
           "a lost node is still a member, or no new history has begun");
    Expect(absl::c_all_of(survivors_, [this](uint32_t node) { return meta_.HasJoined(node); }),
           "a survivor is retired");
    Expect(released_ == std::set<std::string>{"earlier"}, "it releases the wrong holds");
  }

  // The source must contain all that any survivor knows to be committed, and as much more as it
  // can.
  bool IsBest(const Group& group, const v1::GroupRecovery& entry) const {
    const auto by_commit = [](const auto& a, const auto& b) {
      return a.second.commit() < b.second.commit();
    };
    const uint64_t term = absl::c_max_element(group.logs, by_commit)->second.last_term();
    bool found = false;
    for (const auto& [node, log] : group.logs) {
      if (log.last_term() != term) continue;
      if (log.last_index() > entry.last_index()) return false;
      found =
          found || (NameOfNode(node) == entry.source() && log.last_index() == entry.last_index() &&
                    (!applies_ || group.forced == node));
    }
    return found;
  }

  void JudgePlan() {
    const v1::RecoveryPlan& plan = answer_.recovery();
    Expect(AreNamesOf(plan.survivors(), survivors_) && plan.applied() == applies_,
           "the plan names the wrong survivors");
    for (const auto& [id, group] : groups_) {
      const auto entry = absl::c_find_if(
          plan.groups(),
          [number = id](const v1::GroupRecovery& one) { return one.group() == number; });
      const bool listed = entry != plan.groups().end();
      Expect(listed == IsBroken(group), "the plan does not list the groups without a majority");
      Expect(!listed || (IsBest(group, *entry) && entry->voters() == group.voters.size()),
             "the plan does not keep the best replica");
    }
  }

  const bool applies_ = OneIn(2);
  const uint32_t mishap_ = Below(kMishaps);
  const Duration meta_returns_at_ = Duration::Seconds(OneIn(6) ? 7 : 0);
  NodeNumbers lost_;  // as the command names them
  NodeNumbers survivors_;
  NodeNumbers starting_;
  NodeNumbers wiped_;
  std::map<uint32_t, Group> groups_;
  std::set<std::string> released_;
};

}  // namespace

std::string TryRecoverJob(Random& rng) { return ClusterTrial::Try<RecoverJobTrial>(rng); }

}  // namespace graphdb::sim
