#include "core/cluster/admin/zones.h"

#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster::admin {

void DescribeZones(const v1::MetaStateView& meta, const std::vector<NodeId>& meta_voters,
                   v1::ClusterStatus* status) {
  const auto& members = meta.topology().members();
  std::map<std::string, v1::ZoneStatus> zones;
  for (const v1::Member& member : members) {
    if (member.standing() != v1::Member::REMOVED) zones[member.zone()].add_nodes(member.name());
  }
  if (zones.size() == zones.count("")) return;
  for (v1::NodeStatus& node : *status->mutable_nodes()) {
    const auto member = absl::c_find_if(members, [&node](const v1::Member& one) {
      return one.name() == node.name() && one.standing() != v1::Member::REMOVED;
    });
    if (node.health() == v1::UNREACHABLE && member != members.end()) node.set_zone(member->zone());
  }
  std::set<std::string> reachable;
  for (const v1::NodeStatus& node : status->nodes()) {
    if (node.health() != v1::UNREACHABLE) reachable.insert(node.name());
  }
  for (auto& entry : zones) {
    v1::ZoneStatus& zone = entry.second;
    zone.set_name(entry.first);
    const auto remains = [&](NodeId node) {
      const auto index = static_cast<int>(node.value());
      // A node without a zone may be in any.
      return index < members.size() && members[index].zone() != zone.name() &&
             !members[index].zone().empty() && reachable.contains(members[index].name());
    };
    for (const v1::ReplicaReport& shard : meta.replicas()) {
      const auto left = absl::c_count_if(shard.voters(), [&](const v1::Replica& voter) {
        const NodeId node(voter.node());
        return remains(node) && !IsRetired(meta, node, ReplicaId(voter.store()));
      });
      if (static_cast<size_t>(left) < MajorityOf(static_cast<size_t>(shard.voters_size()))) {
        zone.add_groups_lost(shard.shard());
      }
    }
    if (static_cast<size_t>(absl::c_count_if(meta_voters, remains)) <
        MajorityOf(meta_voters.size())) {
      zone.add_groups_lost(kMetaGroup.value());
    }
    *status->add_zones() = zone;
  }
}

}  // namespace graphdb::cluster::admin
