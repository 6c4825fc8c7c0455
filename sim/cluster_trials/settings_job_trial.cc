// The jobs that change users, the upgrade hold, the cluster key and the write fence, while nodes
// are down and a rival command comes between their steps.
#include <algorithm>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/graph/user_rules.h"
#include "core/shard/meta_members.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"

namespace graphdb::sim {
namespace {

// Rule A3.
class UsersJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  using Users = std::map<std::string, v1::Role>;

  void Run() override {
    DrawDownNodes(6);
    Users users;
    if (!OneIn(4)) users["a"] = v1::ROLE_ADMIN;
    if (!users.empty() && OneIn(2)) users["b"] = OneOf({v1::ROLE_READER, v1::ROLE_ADMIN});
    for (size_t number = OneIn(100) ? users.size() : graph::kUsersMax; number < graph::kUsersMax;
         ++number) {
      users[absl::StrCat("u", number)] = v1::ROLE_ADMIN;
    }
    Store(users);
    const std::string action = removes_
                                   ? absl::StrCat("remove: '", name_, "'")
                                   : absl::StrCat("add { name: '", name_, "' role: ", role_, " }");
    Execute(absl::StrCat("user { ", action, " only_first: ", cautious_ && !removes_,
                         " keep_last: ", cautious_ && removes_, " }"));
    if (rival_has_run_) users["rival"] = v1::ROLE_ADMIN;
    const std::optional<Users> after = Edited(users);
    Expect(status_.ok() == after.has_value(), "it is wrongly accepted or refused");
    const auto is_same = [](const auto& user, const v1::User& stored) {
      return user.first == stored.name() && user.second == stored.role();
    };
    Expect(absl::c_equal(after.value_or(users), meta_.state.users().users(), is_same),
           "the stored users are wrong");
    const NodeNumbers untold = Those(meta_.Listed(), [this](uint32_t node) {
      return !told_.contains(node) || told_.at(node) != meta_.state.users().revision();
    });
    Expect(!status_.ok() || (AreNamesOf(answer_.users().nodes_not_reached(), untold) &&
                             absl::c_includes(down_, untold)),
           "it does not tell each running node of the change, or reports that wrongly");
  }

  // Unset if the command must be refused.
  std::optional<Users> Edited(Users users) const {
    if (removes_) {
      if (users.erase(name_) == 0 || (cautious_ && users.empty())) return std::nullopt;
    } else if (role_ < v1::ROLE_READER || role_ > v1::ROLE_ADMIN) {
      return std::nullopt;
    } else if (!cautious_ || users.empty()) {
      const auto [user, added] = users.emplace(name_, static_cast<v1::Role>(role_));
      if (user->second != role_ || (added && users.size() > graph::kUsersMax)) return std::nullopt;
    }
    const auto is_admin = [](const auto& user) { return user.second == v1::ROLE_ADMIN; };
    if (!users.empty() && absl::c_none_of(users, is_admin)) return std::nullopt;
    return users;
  }

  void Store(const Users& users) {
    v1::Users& stored = *meta_.state.mutable_users();
    stored.set_revision(stored.revision() + 1);
    for (const auto& [name, role] : users) {
      v1::User& user = *stored.add_users();
      user.set_name(name);
      user.set_role(role);
    }
    absl::c_sort(*stored.mutable_users(),
                 [](const v1::User& a, const v1::User& b) { return a.name() < b.name(); });
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    if (request.has_put_users() && has_rival_ && !std::exchange(rival_has_run_, true)) {
      Store({{"rival", v1::ROLE_ADMIN}});
    }
    return JobTrial::AnswerAsMeta(request);
  }

  // A node may need some seconds to store the users.
  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    told_[node] = request.status().users_revision();
    if (OneIn(4)) answer_delay_ = Duration::Seconds(3);
    return JobTrial::AnswerAsNode(node, request);
  }

  const bool removes_ = OneIn(2);
  const bool cautious_ = OneIn(2);
  const std::string name_ = OneOf({"a", "b"});
  const int role_ = OneIn(2) ? v1::ROLE_ADMIN : static_cast<int>(Below(v1::ROLE_ADMIN + 2));
  const bool has_rival_ = OneIn(2);
  bool rival_has_run_ = false;
  std::map<uint32_t, uint64_t> told_;
};

// Rules V2 and A5.
class UpgradeJobTrial final : public JobTrial {
 public:
  using JobTrial::JobTrial;

 private:
  void Run() override {
    DrawDownNodes(10);
    OneIn(4) ? RotateKey() : ChangeHold();
  }

  void ChangeHold() {
    holds_.resize(meta_.size());
    for (v1::UpgradeHold& hold : holds_) hold.set_revision(Below(4));
    old_ = Those(Running(), [this](uint32_t node) { return node != 0 && OneIn(8); });
    const bool holds = OneIn(2);
    const NodeNumbers members = meta_.Where([this](uint32_t n) { return meta_.HasJoined(n); });
    // It misses the first question, and has seen a later command.
    if (holds && OneIn(4)) late_ = Pick(Running());
    if (late_ != 0) holds_[late_].set_revision(10);
    Execute(holds ? "upgrade { hold: true }" : "upgrade { finalize: true }");
    const bool allowed = holds ? late_ == 0 : old_.empty() && members == Running();
    if (!Expect(status_.ok() == allowed, "it is wrongly accepted or refused")) return;
    for (const uint32_t node : Running()) {
      const v1::UpgradeHold& hold = holds_[node];
      Expect(hold.finalized_version() == (allowed && !holds ? shard::kNewestClusterVersion : 0) &&
                 (!allowed ||
                  (hold.revision() == holds_[0].revision() && (hold.revision() % 2 == 1) == holds)),
             "a running node has the wrong hold");
    }
    const auto fits = [this](uint32_t node, const v1::NodeStatus& shown) {
      return shown.name() == NameOfNode(node) &&
             (shown.health() == v1::UNREACHABLE) == down_.contains(node);
    };
    Expect(!allowed || absl::c_equal(members, answer_.upgrade().nodes(), fits),
           "it lists the wrong nodes");
  }

  void Merge(uint32_t node, const v1::UpgradeHold& hold) {
    v1::UpgradeHold& own = holds_[node];
    own.set_revision(std::max(own.revision(), hold.revision()));
    own.set_finalized_version(std::max(own.finalized_version(), hold.finalized_version()));
  }
  v1::UpgradeHold upgrade_hold() const override { return holds_[0]; }
  void MergeHold(const v1::UpgradeHold& hold, absl::AnyInvocable<void()> saved) override {
    Merge(0, hold);
    saved();
  }

  NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request) override {
    if (node != 0 && node == late_ && !request.status().has_upgrade_hold()) return std::nullopt;
    Merge(node, request.status().upgrade_hold());
    NodeAnswer answer = JobTrial::AnswerAsNode(node, request);
    *answer->mutable_status()->mutable_upgrade_hold() = holds_[node];
    answer->mutable_status()->set_newest_version(shard::kNewestClusterVersion -
                                                 (old_.contains(node) ? 1 : 0));
    return answer;
  }

  // The epoch is odd while a rotation runs. A request names the generation that it replaces.
  void RotateKey() {
    const uint64_t epoch = Below(6);
    meta_.state.set_key_epoch(epoch);
    if (epoch % 2 == 1) meta_.state.set_next_key("next");
    const uint64_t generation = epoch / 2 + 1;
    const uint64_t named = generation - Below(2);
    const bool begins = epoch % 2 == 0 && named == generation;
    std::vector<std::string> awaited;
    for (v1::MetaMember& member : *meta_.state.mutable_members()) {
      member.set_key_epoch(OneIn(2) ? epoch : 0);
      if (begins || (epoch % 2 == 1 && member.key_epoch() == 0)) awaited.push_back(member.name());
    }
    Execute(absl::StrCat("key { rotate_generation: ", named, " }"));
    const v1::KeyState& state = answer_.key();
    Expect(meta_.state.key_epoch() == epoch + (begins ? 1 : 0) &&
               state.generation() == generation && state.rotating() == (begins || epoch % 2 == 1) &&
               absl::c_equal(awaited, state.waiting_for()),
           "the rotation of the key has the wrong state");
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    if (request.has_rotate_key()) shard::ApplyRotateKey(request.rotate_key(), &meta_.state);
    return JobTrial::AnswerAsMeta(request);
  }

  std::vector<v1::UpgradeHold> holds_;
  NodeNumbers old_;
  uint32_t late_ = 0;
};

// Rule M2: no commit lies above the timestamp that `readonly enable` reports.
class ReadOnlyJobTrial final : public JobTrial {
 public:
  explicit ReadOnlyJobTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  struct Shard {
    v1::WriteFence fence;
    uint32_t prepared = 0;  // one of them commits before each further request
  };

  void Run() override {
    const bool was_fenced = OneIn(2);
    shards_.resize(meta_.shards());
    for (Shard& shard : shards_) {
      shard.fence.set_enabled(was_fenced && !OneIn(4));
      if (shard.fence.enabled()) shard.fence.set_timestamp(OneIn(4) ? 499 : 500);
      if (!shard.fence.enabled()) shard.prepared = Below(4);
    }
    if (OneIn(2)) rival_at_ = static_cast<int>(Below(3 * shards_.size()));
    const bool enables = !OneIn(4);
    Execute(absl::StrCat("read_only { enable: ", enables, " }"));
    Expect(status_.ok() != overtaken_, "it does not fail exactly if a later command overtakes it");
    if (!status_.ok()) return;
    const uint64_t fence = answer_.read_only().fence_timestamp();
    for (const Shard& shard : shards_) {
      Expect(shard.fence.enabled() == enables && shard.fence.timestamp() == fence,
             "a shard has another fence than the answer");
      Expect(!enables || (shard.prepared == 0 && fence > last_commit_),
             "a transaction commits above the fence");
    }
  }

  v1::ShardResponse AnswerAsShard(uint32_t, const v1::ShardRequest& request) override {
    Shard& shard = shards_[request.shard()];
    if (shard.prepared > 0) {
      --shard.prepared;
      last_commit_ = ++last_timestamp_;
    }
    const v1::WriteFence& wanted = request.control().write_fence();
    overtaken_ = overtaken_ || rival_at_-- == 0;
    if (!overtaken_) {
      shard.fence.set_enabled(wanted.enabled());
      if (!wanted.enabled() || wanted.timestamp() != 0)
        shard.fence.set_timestamp(wanted.timestamp());
    }
    v1::ShardResponse response;
    response.mutable_control()->set_refused(overtaken_);
    response.mutable_control()->set_prepared(shard.prepared);
    *response.mutable_control()->mutable_write_fence() = shard.fence;
    return response;
  }

  std::vector<Shard> shards_;
  uint64_t last_commit_ = 0;
  int rival_at_ = -1;  // the number of the first request that comes too late
  bool overtaken_ = false;
};

}  // namespace

std::string TryUsersJob(Random& rng) { return ClusterTrial::Try<UsersJobTrial>(rng); }
std::string TryUpgradeJob(Random& rng) { return ClusterTrial::Try<UpgradeJobTrial>(rng); }
std::string TryReadOnlyJob(Random& rng) { return ClusterTrial::Try<ReadOnlyJobTrial>(rng); }

}  // namespace graphdb::sim
