#include "core/cluster/members/membership.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/cluster/members/config_step.h"

namespace graphdb::cluster {
namespace {

// Whether the leader's replica is to go, and that of `successor` is to stay.
bool IsSurplus(const raft::Status& status, const v1::MetaStateView& meta, ReplicaId successor) {
  if (!HasTopology(meta)) return false;
  const raft::MemberSet wanted = Wanted(status.shard, meta).voters;
  return wanted.count(status.self) == 0 && wanted.count(successor) > 0;
}

Task<std::optional<uint64_t>> ReadTopologyRevision(Router& router) {
  v1::MetaRequest request;
  request.mutable_get_state();
  const absl::StatusOr<v1::MetaResponse> answer = co_await router.AskMeta(std::move(request));
  if (!answer.ok()) co_return std::nullopt;
  co_return answer->state().topology().revision();
}

bool Promotes(const raft::Config& config, const raft::Config& next) {
  return absl::c_any_of(next.voters,
                        [&config](const auto& voter) { return !config.IsVoter(voter.first); });
}

}  // namespace

Membership::Membership(const NodeOptions& options, env::Env& env, Router& router,
                       const PeerVitals& vitals)
    : options_(options),
      env_(env),
      router_(router),
      vitals_(vitals),
      sync_([&router](TopologySync::Done done) {
        Spawn(ReadTopologyRevision(router), std::move(done));
      }) {}

bool Membership::Lately(const FlatMap<NodeId, Instant>& said, NodeId node) const {
  const auto it = said.find(node);
  return it != said.end() && env_.clock.Monotonic() - it->second <= kHeardWithin;
}

bool Membership::MayLead(const raft::Status& status, ReplicaId replica, NodeId node) const {
  if (!Hears(node)) return false;
  if (Declines(node) && !GRAPHDB_MUTANT("rule-I2.none-to-draining")) return false;
  const auto peer = status.peers.find(replica);
  return peer != status.peers.end() && peer->second.state == raft::ProgressState::kReplicate &&
         peer->second.match >= status.commit;
}

void Membership::Advance(GroupHost& group, const v1::MetaStateView& meta, bool fit) {
  const raft::Status status = group.raft()->GetStatus();
  if (status.role != raft::Role::kLeader) return;
  if (!status.own_term_committed && !GRAPHDB_MUTANT("raft.config-before-own-commit")) return;
  if (status.transfer_target != kNoReplica) return;
  const NodeId preferred = PreferredLeader(group.group(), meta, options_.peers.size());
  const ReplicaId to = Successor(status, preferred);
  Instant& tried = transfer_tried_[group.group()];
  const Instant now = env_.clock.Monotonic();
  const bool pauses = tried != Instant() && now - tried < kTransferPause;
  // One that isn't fit leaves the growth of the group to the next leader: it would take long.
  // Where nobody took over the group grows all the same, between two attempts.
  if (fit || to == kNoReplica || pauses) {
    if (status.config.joint()) return;
    if (HasTopology(meta) ? FollowTopology(group, status, meta)
                          : TakeInMembers(group, status, meta)) {
      return;
    }
    // Not while the group is still growing: the first leader has work to do.
    if (status.config.voters.size() < VotersToServe(group.group(), meta, options_.peers.size()))
      return;
  }
  if (pauses || to == kNoReplica) return;
  const bool better = status.config.voters.at(to) == preferred && preferred != options_.self &&
                      !vitals_.WaitsToLead(preferred) && !router_.HasFaultyLink(preferred) &&
                      !GRAPHDB_MUTANT("rule-I2.hand-to-preferred");
  if (fit && !better && !IsSurplus(status, meta, to)) return;
  tried = now;
  (void)group.TransferLeader(to);
}

bool Membership::FollowTopology(GroupHost& group, const raft::Status& status,
                                const v1::MetaStateView& meta) {
  const std::optional<raft::Config> next =
      NextConfig(status, meta, [this](NodeId node) { return Hears(node); });
  if (!next.has_value()) return false;
  // The meta group's leader has the topology in its own log. The others ask as soon as they add a
  // learner, so that they need not wait when it has caught up.
  const bool current = group.group() == kMetaGroup ||
                       sync_.IsCurrent(group.group(), status.term, meta.topology().revision());
  // A refused proposal is repeated in the next period.
  if (current || !Promotes(status.config, *next)) group.ProposeConfig(*next).IgnoreError();
  return true;
}

bool Membership::TakeInMembers(GroupHost& group, const raft::Status& status,
                               const v1::MetaStateView& meta) {
  for (const v1::MetaMember& member : meta.members()) {
    const ReplicaId replica(member.store_id());
    if (status.config.IsVoter(replica)) continue;
    raft::Config target = status.config;
    if (!target.Contains(replica)) {
      const bool at_once = GRAPHDB_MUTANT("rule-I1.learner-first");
      (at_once ? target.voters : target.learners)[replica] = NodeId(member.node());
    } else {
      const auto peer = status.peers.find(replica);
      const bool caught_up = peer != status.peers.end() &&
                             peer->second.state == raft::ProgressState::kReplicate &&
                             peer->second.match >= status.commit;
      if (!caught_up || !Hears(NodeId(member.node()))) {
        if (GRAPHDB_MUTANT("cluster.waits-for-learner")) return true;
        continue;
      }
      target.learners.erase(replica);
      target.voters[replica] = NodeId(member.node());
    }
    target.auto_leave = true;
    const absl::Status proposed = group.ProposeConfig(target);
    if (!proposed.ok()) {
      env_.log.Log(
          env::LogLevel::kDebug, "membership",
          absl::StrCat(GroupText(group.group()), ": ", absl::string_view(proposed.message())));
    }
    return true;
  }
  return false;
}

ReplicaId Membership::Successor(const raft::Status& status, NodeId preferred) const {
  ReplicaId to = kNoReplica;
  for (const auto& [replica, node] : status.config.voters) {
    if (node == options_.self || !MayLead(status, replica, node)) continue;
    if (to == kNoReplica || node == preferred) to = replica;
  }
  return to;
}

void Membership::HandTo(GroupHost& group, NodeId node) {
  if (Declines(node)) return;
  for (const auto& [replica, voter] : group.raft()->config().voters) {
    if (voter != node) continue;
    (void)group.TransferLeader(replica);
    return;
  }
}

bool Membership::HandAway(GroupHost& group, const v1::MetaStateView& meta) {
  const raft::Status status = group.raft()->GetStatus();
  if (status.transfer_target != kNoReplica) return true;
  const NodeId preferred = PreferredLeader(group.group(), meta, options_.peers.size());
  const ReplicaId to = Successor(status, preferred);
  if (to != kNoReplica) (void)group.TransferLeader(to);
  return std::any_of(status.config.voters.begin(), status.config.voters.end(),
                     [this](const auto& voter) {
                       return voter.second != options_.self && !Declines(voter.second);
                     });
}

}  // namespace graphdb::cluster
