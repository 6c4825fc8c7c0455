#include "core/cluster/scrub/quarantine.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/members/membership.h"
#include "core/cluster/scrub/findings.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::scrub {

void Quarantine::Enforce(const v1::ScrubRecord& record, const Doubts& doubts) {
  std::vector<ShardId> hosted;
  groups_.VisitHosts([&hosted](const GroupHost& host) { hosted.push_back(host.group()); });
  isolates_ = false;
  for (const ShardId group : hosted) {
    GroupHost& host = *groups_.Find(group);
    const bool isolated = Affects(record.damage(), group) && HasIntactPeer(host) &&
                          !GRAPHDB_MUTANT("rule-D2.quarantine");
    const bool disputed = absl::c_any_of(record.groups(), [&](const v1::ReplicaCheck& check) {
      return check.group() == group.value() && IsDisputed(check, groups_.meta());
    });
    isolates_ |= isolated;
    // The transfer comes first, so that a leader that still serves can prepare it.
    if (host.running() && host.is_leader() && (isolated || host.muted())) HandOver(host, isolated);
    host.Restrict(!isolated, !isolated && !disputed && !doubts.IsOpen(group));
  }
}

bool Quarantine::IsIntact(ShardId group, ReplicaId replica, NodeId node) const {
  return !IsRetired(groups_.meta(), node, replica) &&
         !Affects(presence_.DamageOf(node, StoreId(replica.value())), group);
}

bool Quarantine::HasIntactPeer(const GroupHost& host) const {
  if (!host.running()) return context_.options.peers.size() > 1;
  return absl::c_any_of(host.raft()->config().voters, [&](const auto& voter) {
    return voter.second != context_.options.self &&
           IsIntact(host.group(), voter.first, voter.second);
  });
}

void Quarantine::HandOver(GroupHost& host, bool only_to_intact) {
  const Instant now = context_.env.clock.Monotonic();
  const raft::Status status = host.raft()->GetStatus();
  if (now < next_transfer_[host.group()] || status.transfer_target != kNoReplica) return;
  ReplicaId best = kNoReplica;
  for (const auto& [replica, peer] : status.peers) {
    const NodeId node = status.config.NodeOf(replica);
    if (!status.config.IsVoter(replica) || !context_.router.Hears(node)) continue;
    if (only_to_intact && !IsIntact(host.group(), replica, node)) continue;
    if (best == kNoReplica || peer.match > status.peers.at(best).match) best = replica;
  }
  if (best == kNoReplica) return;
  GRAPHDB_COVER("scrub.damaged_leader_hands_over");
  next_transfer_[host.group()] = now + Membership::kTransferPause;
  host.TransferLeader(best).IgnoreError();
}

}  // namespace graphdb::cluster::scrub
