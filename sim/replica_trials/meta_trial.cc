#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/shard/meta_past.h"
#include "core/shard/meta_state_machine.h"
#include "core/storage/memory_kv.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

constexpr int kMetaSteps = 80;
constexpr uint32_t kMetaNodes = 3;

class MetaTrial {
 public:
  explicit MetaTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run() {
    Found();
    for (int step = 0; step < kMetaSteps && !violation_; ++step) {
      command_.Clear();
      command_.set_timestamp(++now_);
      const uint64_t dice = rng_.Below(12);
      if (dice < 3) PutCell();
      if (dice >= 3 && dice < 6) PutCatalogOrBackup();
      if (dice == 6) Report();
      if (dice == 7) Rotate();
      if (dice == 8) ChangeTopology();
      if (dice > 8) PutMember();
      FinishRotation();
      Apply();
      Compare();
    }
    return violation_;
  }

 private:
  void Apply() {
    command_.set_version(shard::kMetaCommandVersion);
    env::KvBatch batch;
    applied_ = applied_.Next();
    GRAPHDB_CHECK_OK(
        machine_.Apply(Term(1), applied_, command_.SerializeAsString(), engine_, &batch).status());
    GRAPHDB_CHECK_OK(engine_.Write(kMetaGroup, applied_, std::move(batch)));
  }

  void Found() {
    v1::Found& found = *command_.mutable_found();
    found.set_cluster_id("trial");
    found.set_num_shards(1);
    found.set_cluster_version(shard::kNewestClusterVersion);
    found.set_cluster_key(key_);
    topology_.set_revision(1);
    for (uint32_t node = 0; node < kMetaNodes; ++node) topology_.add_members();
    topology_.add_shards()->add_nodes(0);
    *found.mutable_topology() = topology_;
    found.add_members()->set_store_id(1);
    members_[0] = found.members(0);
    Apply();
  }

  // Proposes a value that may come from an outdated or a lost state. Returns whether it wins.
  template <typename Cell>
  bool Propose(Cell* proposed, Cell* model) {
    proposed->set_revision(model->revision() + (rng_.Chance(2, 3) ? 1 : 2 * rng_.Below(2)));
    if (proposed->revision() != model->revision() + 1) return false;
    *model = *proposed;
    return true;
  }

  void PutCell() {
    const uint64_t dice = rng_.Below(3);
    if (dice == 0) {
      command_.mutable_put_feed()->set_used_ms(now_);
      Propose(command_.mutable_put_feed(), &feed_);
    } else if (dice == 1) {
      command_.mutable_put_copy()->mutable_state()->set_through(now_);
      Propose(command_.mutable_put_copy()->mutable_state(), &copy_);
    } else {
      v1::PutLiveCell& put = *command_.mutable_put_live();
      put.mutable_cell()->set_state(absl::StrCat(now_));
      put.set_forget_copy(rng_.Chance(1, 3));
      if (!Propose(put.mutable_cell(), &live_) || !put.forget_copy()) return;
      copy_.clear_through();
      copy_.set_revision(copy_.revision() + 1);
    }
  }

  // A running backup needs the users of every moment from `through` on (rule B4).
  void PutCatalogOrBackup() {
    if (rng_.Chance(1, 2)) {
      command_.mutable_put_users()->add_users()->set_name(absl::StrCat("user", now_));
      if (Propose(command_.mutable_put_users(), &users_))
        user_since_[now_] = users_.users(0).name();
      return;
    }
    v1::BackupState& next = *command_.mutable_put_backup();
    next.set_running(rng_.Chance(5, 6));
    const uint64_t through = backup_.through().timestamp();
    next.mutable_through()->set_timestamp(backup_.running() ? through + rng_.Below(now_ - through)
                                                            : now_);
    Propose(&next, &backup_);
  }

  void Report() {
    v1::ReplicaReport& report = *command_.mutable_report_replicas();
    report.set_applied_term(1 + rng_.Below(3));
    report.set_applied_index(1 + rng_.Below(4));
    report.set_config_epoch(now_);
    const auto age = [](const auto& one) {
      return std::pair(one.applied_term(), one.applied_index());
    };
    if (age(report) > age(report_)) report_ = report;
  }

  void Rotate() {
    v1::RotateKey& rotate = *command_.mutable_rotate_key();
    rotate.set_key_epoch(rng_.Chance(3, 4) ? key_epoch_ : rng_.Below(key_epoch_ + 2));
    rotate.set_next_key(absl::StrCat("key", now_));
    if (rotate.key_epoch() != key_epoch_ || !next_key_.empty()) return;
    next_key_ = rotate.next_key();
    ++key_epoch_;
  }

  // Rule A5.
  void FinishRotation() {
    const auto confirms = [this](const auto& one) { return one.second.key_epoch() >= key_epoch_; };
    if (next_key_.empty() || !std::ranges::all_of(members_, confirms)) return;
    key_ = std::exchange(next_key_, "");
    ++key_epoch_;
  }

  static bool Retires(const v1::Member& listed, uint64_t store) {
    return std::ranges::count(listed.retired_stores(), store) > 0;
  }

  // The founder stays. A member leaves only with its store retired (rule P4).
  void ChangeTopology() {
    v1::Topology& next = *command_.mutable_put_topology()->mutable_topology() = topology_;
    const uint32_t node = 1 + static_cast<uint32_t>(rng_.Below(kMetaNodes - 1));
    v1::Member& listed = *next.mutable_members(static_cast<int>(node));
    listed.set_standing(rng_.Chance(1, 3) ? v1::Member::REMOVED : v1::Member::ACTIVE);
    const auto member = members_.find(node);
    const bool retires = member != members_.end() && rng_.Chance(1, 2);
    if (retires) listed.add_retired_stores(member->second.store_id());
    next.set_revision(topology_.revision() + 1);
    if (member != members_.end() && !retires && listed.standing() == v1::Member::REMOVED) return;
    if (Propose(&next, &topology_) && retires) members_.erase(member);
  }

  void PutMember() {
    v1::MetaMember& member = *command_.mutable_put_member()->mutable_member();
    member.set_node(static_cast<uint32_t>(rng_.Below(kMetaNodes)));
    const auto known = members_.find(member.node());
    const bool same = known != members_.end() && rng_.Chance(3, 4);
    member.set_store_id(same ? known->second.store_id() : 2 + rng_.Below(6));
    member.set_has_key(rng_.Chance(3, 4));
    if (member.has_key()) member.set_key_epoch(rng_.Chance(3, 4) ? key_epoch_ : 0);
    const v1::Member& listed = topology_.members(static_cast<int>(member.node()));
    if (listed.standing() == v1::Member::REMOVED || Retires(listed, member.store_id())) return;
    v1::MetaMember& stored = members_.try_emplace(member.node(), member).first->second;
    if (stored.store_id() != member.store_id()) return;
    stored.set_has_key(stored.has_key() || member.has_key());
    stored.set_key_epoch(std::max(stored.key_epoch(), member.key_epoch()));
  }

  void Expect(absl::string_view what, const std::string& expected, const std::string& found) {
    if (violation_ || expected == found) return;
    violation_ = Mismatch("entries", absl::StrCat(what, " after ", command_.ShortDebugString()),
                          expected, found);
  }
  template <typename Message>
  void ExpectSame(absl::string_view what, const Message& expected, const Message& found) {
    if (expected.SerializeAsString() == found.SerializeAsString()) return;
    Expect(what, expected.ShortDebugString(), found.ShortDebugString());
  }

  void Compare() {
    const v1::MetaStateView state = shard::MetaStateMachine::Load(engine_).value();
    ExpectSame("the feed", feed_, state.feed());
    ExpectSame("the copy", copy_, state.copy());
    ExpectSame("the live migration", live_, state.live());
    ExpectSame("the users", users_, state.users());
    ExpectSame("the backup", backup_, state.backup());
    ExpectSame("the topology", topology_, state.topology());
    ExpectSame("the report of the replicas", report_, state.replicas(0));
    Expect("the cluster keys", absl::StrCat(key_, " ", next_key_, " ", key_epoch_),
           absl::StrCat(state.cluster_key(), " ", state.next_key(), " ", state.key_epoch()));
    Expect("the number of members", absl::StrCat(members_.size()),
           absl::StrCat(state.members_size()));
    for (const v1::MetaMember& member : state.members()) {
      ExpectSame("a member", members_[member.node()], member);
    }
    if (backup_.running()) CompareCatalog(state.past());
  }

  void CompareCatalog(const v1::PastState& past) {
    const uint64_t through = backup_.through().timestamp();
    std::vector<std::string> expected;
    for (auto since = std::prev(user_since_.upper_bound(through)); since != user_since_.end();
         ++since) {
      expected.push_back(since->second);
    }
    std::vector<std::string> found;
    for (uint64_t number = past.first_catalog(); number < past.next_catalog(); ++number) {
      const v1::CatalogVersion version = shard::ReadCatalogVersion(engine_, number).value();
      if (version.timestamp() <= through) found.clear();
      found.push_back(version.users().empty() ? "" : version.users(0).name());
    }
    Expect("the users that the backup has yet to store", absl::StrJoin(expected, " "),
           absl::StrJoin(found, " "));
  }

  Random& rng_;
  storage::MemoryKv engine_;
  shard::MetaStateMachine machine_;
  LogIndex applied_;
  v1::MetaCommand command_;
  uint64_t now_ = 10;
  MaybeViolation violation_;

  // The model.
  v1::FeedState feed_;
  v1::CopyState copy_;
  v1::LiveCell live_;
  v1::Users users_;
  v1::BackupState backup_;
  v1::Topology topology_;
  v1::ReplicaReport report_;
  std::map<uint32_t, v1::MetaMember> members_;
  std::map<uint64_t, std::string> user_since_ = {{0, ""}};  // the only user, by timestamp
  std::string key_ = "key";
  std::string next_key_;
  uint64_t key_epoch_ = 0;
};

}  // namespace

MaybeViolation TryMetaEntries(Random& rng) { return MetaTrial(rng).Run(); }

}  // namespace graphdb::sim
