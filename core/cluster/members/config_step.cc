#include "core/cluster/members/config_step.h"

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {
namespace {

bool IsCaughtUp(const raft::Status& status, ReplicaId replica) {
  const auto peer = status.peers.find(replica);
  return peer != status.peers.end() && peer->second.state == raft::ProgressState::kReplicate &&
         peer->second.match >= status.commit;
}

void RemoveUseless(const raft::Status& status, const v1::MetaStateView& meta,
                   const WantedReplicas& wanted, raft::Config* next) {
  for (const auto& [replica, node] : status.config.learners) {
    if (!wanted.Contains(replica)) next->learners.erase(replica);
  }
  for (const auto& [replica, node] : status.config.voters) {
    if (replica == status.self || !IsRetired(meta, node, replica)) continue;
    GRAPHDB_COVER("members.retired_voter_removed");
    next->voters.erase(replica);
  }
}

void AddAndPromote(const raft::Status& status, const WantedReplicas& wanted,
                   absl::FunctionRef<bool(NodeId)> hears, raft::Config* next) {
  for (const auto& [replica, node] : wanted.learners) {
    if (!status.config.Contains(replica)) next->learners[replica] = node;
  }
  for (const auto& [replica, node] : wanted.voters) {
    if (status.config.IsVoter(replica)) continue;
    const bool ready = IsCaughtUp(status, replica) && hears(node);
    if (ready || GRAPHDB_MUTANT("rule-P1.learner-first")) {
      next->learners.erase(replica);
      next->voters[replica] = node;
    } else {
      next->learners[replica] = node;
    }
  }
}

void RemoveSurplus(const raft::Status& status, const WantedReplicas& wanted,
                   absl::FunctionRef<bool(NodeId)> hears, raft::Config* next) {
  const auto votes = [next](const auto& voter) { return next->voters.count(voter.first) > 0; };
  const bool arrived = wanted.complete && absl::c_all_of(wanted.voters, votes);
  if (!arrived && !GRAPHDB_MUTANT("rule-P1.add-before-remove")) return;
  raft::Config smaller = *next;
  size_t heard = 0;
  for (const auto& [replica, node] : next->voters) {
    if (replica == status.self || wanted.voters.count(replica) > 0) {
      heard += replica == status.self || hears(node) ? 1 : 0;
      continue;
    }
    smaller.voters.erase(replica);
    if (wanted.Contains(replica)) smaller.learners[replica] = node;
  }
  if (heard >= MajorityOf(smaller.voters.size())) *next = smaller;
}

// Nobody chooses the successor of a voter of the meta group, so it may be a node that is down. A
// draining node then leaves without one, and the successor votes when it returns (rule H3).
void RemoveDraining(const raft::Status& status, const v1::MetaStateView& meta,
                    absl::FunctionRef<bool(NodeId)> hears, raft::Config* next) {
  constexpr size_t kVotersMin = 3;
  const WantedReplicas wanted = Wanted(kMetaGroup, meta);
  for (const auto& [replica, node] : wanted.voters) {
    if (next->voters.count(replica) == 0 && hears(node)) return;
  }
  raft::Config smaller = *next;
  size_t heard = 0;
  for (const auto& [replica, node] : next->voters) {
    const v1::Member& member = meta.topology().members(static_cast<int>(node.value()));
    if (replica == status.self || member.standing() != v1::Member::DRAINING) {
      heard += replica == status.self || hears(node) ? 1 : 0;
      continue;
    }
    smaller.voters.erase(replica);
    smaller.learners[replica] = node;
  }
  const size_t left = smaller.voters.size();
  if (left >= kVotersMin && heard >= MajorityOf(left)) *next = smaller;
}

}  // namespace

std::optional<raft::Config> NextConfig(const raft::Status& status, const v1::MetaStateView& meta,
                                       absl::FunctionRef<bool(NodeId)> hears) {
  const WantedReplicas wanted = Wanted(status.shard, meta);
  raft::Config next = status.config;
  // In a step of its own, so that no config has two replicas on one node.
  RemoveUseless(status, meta, wanted, &next);
  if (next != status.config) return next;
  // The replica on that node may be newer than this node's view of the members.
  for (const auto& [replica, node] : status.config.voters) {
    const v1::MetaMember* const member = shard::FindMember(meta, node);
    if (member == nullptr || member->store_id() != replica.value()) return std::nullopt;
  }
  AddAndPromote(status, wanted, hears, &next);
  RemoveSurplus(status, wanted, hears, &next);
  if (status.shard == kMetaGroup && next == status.config)
    RemoveDraining(status, meta, hears, &next);
  if (next == status.config) return std::nullopt;
  return next;
}

}  // namespace graphdb::cluster
