#include "core/cluster/members/voter_census.h"

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {
namespace {

const v1::ReplicaLog* FindLog(const v1::ReplicaLogs& answer, uint32_t group) {
  const auto log = absl::c_find_if(
      answer.logs(), [group](const v1::ReplicaLog& one) { return one.group() == group; });
  return log == answer.logs().end() ? nullptr : &*log;
}

}  // namespace

std::vector<ShardId> VoterCensus::GroupsHolding(NodeId node) const {
  std::vector<ShardId> groups;
  if (!HasLetGo(kMetaGroup, node)) groups.push_back(kMetaGroup);
  for (int i = 0; i < shards_; ++i) {
    const ShardId shard(static_cast<uint16_t>(i));
    if (!HasLetGo(shard, node)) groups.push_back(shard);
  }
  return groups;
}

bool VoterCensus::HasLetGo(ShardId group, NodeId node) const {
  const auto on_node = [node](const v1::Replica& voter) { return voter.node() == node.value(); };
  return absl::c_any_of(answers_, [&](const v1::ReplicaLogs& answer) {
    const v1::ReplicaLog* const log = FindLog(answer, group.value());
    return log != nullptr && log->settled_leader() && absl::c_none_of(log->voters(), on_node) &&
           (answer.topology_revision() >= revision_ || GRAPHDB_MUTANT("rule-P1.leader-knows")) &&
           (IsFollowed(*log) || GRAPHDB_MUTANT("rule-P1.leader-is-current"));
  });
}

bool VoterCensus::IsFollowed(const v1::ReplicaLog& leader) const {
  const auto agrees = [&](const v1::Replica& voter) {
    return absl::c_any_of(answers_, [&](const v1::ReplicaLogs& answer) {
      if (answer.store() != voter.store()) return false;
      const v1::ReplicaLog* const log = FindLog(answer, leader.group());
      return log != nullptr && log->term() == leader.term() &&
             log->config_epoch() == leader.config_epoch();
    });
  };
  return static_cast<size_t>(absl::c_count_if(leader.voters(), agrees)) >=
         MajorityOf(static_cast<size_t>(leader.voters_size()));
}

}  // namespace graphdb::cluster
