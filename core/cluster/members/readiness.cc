#include "core/cluster/members/readiness.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/cluster/api/health_text.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {

void Readiness::Tick() { complete_ = complete_ || (KnowsOwnPlace() && AwaitedGroups().empty()); }

bool Readiness::KnowsOwnPlace() const {
  return absl::c_any_of(groups_.meta().members(), [this](const v1::MetaMember& member) {
    return member.store_id() == groups_.store().value();
  });
}

// Those that remain for good, as far as this node knows.
size_t Readiness::VotersOf(ShardId group) const {
  const v1::MetaStateView& meta = groups_.meta();
  size_t count = 0;
  if (group != kMetaGroup) {
    for (const v1::Replica& voter : meta.replicas(group.value()).voters()) {
      // A vote of this node does not make up for the replica that it lacks.
      const bool own = voter.store() == groups_.store().value();
      count += own || IsRetired(meta, NodeId(voter.node()), ReplicaId(voter.store())) ? 0 : 1;
    }
  } else if (const GroupHost* const host = groups_.Find(group); host && host->running()) {
    for (const auto& [replica, node] : host->raft()->config().voters) {
      count += replica.value() == groups_.store().value() || IsRetired(meta, node, replica) ? 0 : 1;
    }
  }
  return count;
}

std::vector<uint32_t> Readiness::AwaitedGroups() const {
  const v1::MetaStateView& meta = groups_.meta();
  if (!HasTopology(meta)) return {};
  const ReplicaId self(groups_.store().value());
  std::vector<uint32_t> awaited;
  const auto check = [&](ShardId group) {
    const GroupHost* const host = groups_.Find(group);
    if (host != nullptr && host->running() && host->raft()->config().IsVoter(self)) return;
    const raft::MemberSet wanted = Wanted(group, meta).voters;
    if (wanted.count(self) == 0) return;
    const size_t size =
        group == kMetaGroup
            ? wanted.size()
            : static_cast<size_t>(meta.topology().shards(group.value()).nodes_size());
    // During a move, the node that gives the replica up still votes.
    if (VotersOf(group) < size) awaited.push_back(group.value());
  };
  check(kMetaGroup);
  for (int i = 0; i < meta.topology().shards_size(); ++i) check(ShardId(static_cast<uint16_t>(i)));
  return awaited;
}

std::vector<uint32_t> Readiness::FormingShards() const {
  const v1::MetaStateView& meta = groups_.meta();
  std::vector<uint32_t> forming;
  if (meta.formed() || !HasTopology(meta) || GRAPHDB_MUTANT("rule-H2.shards-serve")) return forming;
  for (int i = 0; i < meta.topology().shards_size(); ++i) {
    const ShardId shard(static_cast<uint16_t>(i));
    auto voters = static_cast<size_t>(meta.replicas(i).voters_size());
    // The node's own replica knows it before the meta group does.
    if (const GroupHost* const host = groups_.Find(shard); host != nullptr && host->running()) {
      voters = std::max(voters, host->raft()->config().voters.size());
    }
    if (voters < VotersToServe(shard, meta, /*peers=*/0)) forming.push_back(shard.value());
  }
  return forming;
}

std::string Readiness::Problem(bool knows_meta_leader) const {
  if (!groups_.started()) return "the node is starting, or waits to join a cluster";
  if (!groups_.HasMajorityOfPeers() || groups_.map().empty()) {
    return "the cluster is forming, or the node has not received its state yet";
  }
  if (!knows_meta_leader && !GRAPHDB_MUTANT("rule-H2.needs-meta-leader")) {
    return "the node knows no leader of the meta group";
  }
  const bool waits = !complete_ || GRAPHDB_MUTANT("rule-H2.stays-ready");
  if (waits && !GRAPHDB_MUTANT("rule-H2.ready-after-copy")) {
    if (!KnowsOwnPlace()) return "the node is catching up with the meta group";
    if (const std::vector<uint32_t> awaited = AwaitedGroups(); !awaited.empty()) {
      return absl::StrCat("the node has not received its replicas of ", GroupListText(awaited));
    }
  }
  if (const std::vector<uint32_t> forming = FormingShards(); !forming.empty()) {
    return absl::StrCat("the cluster is forming, and waits for a majority of the replicas of ",
                        GroupListText(forming));
  }
  std::vector<uint32_t> copied;
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!host.receives_snapshot()) return;
    // A replica that redoes an install after a restart has no config yet.
    if (host.running() ? host.raft()->config().IsVoter(ReplicaId(groups_.store().value()))
                       : !complete_) {
      copied.push_back(host.group().value());
    }
  });
  if (copied.empty()) return Lag();
  return absl::StrCat("the node is far behind and is copying ", GroupListText(copied));
}

std::string Readiness::Lag() const {
  std::string text;
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!text.empty() || host.lag() <= kLagEntriesMax) return;
    if (!host.raft()->config().IsVoter(ReplicaId(groups_.store().value()))) return;
    text = absl::StrCat("its replica of ", GroupText(host.group()), " is ", host.lag(),
                        " log entries behind");
  });
  return text;
}

}  // namespace graphdb::cluster
