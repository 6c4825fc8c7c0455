// PromotionWatch: a replica becomes a voter only after its log has reached the config that precedes
// its promotion (rules I1 and P1). Otherwise the group would need a node that may never arrive.
//
// What it does not see: a replica that was further ahead before it was deleted or replaced.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/flat_map.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class PromotionWatch {
 public:
  void Look(NodeId node, const ReplicaView& view) {
    LogIndex& reached = groups_[view.group].reached[node];
    reached = std::max(reached, view.last);
  }

  // The group has committed a config with these voters.
  MaybeViolation OnVoters(ShardId group, LogIndex index, const VotersView& config) {
    Group& of = groups_[group];
    const LogIndex needed = std::exchange(of.config, index);
    if (config.outgoing.empty()) return std::nullopt;
    for (const NodeId node : config.voters) {
      const LogIndex reached = of.reached[node];
      if (reached >= needed || absl::c_linear_search(config.outgoing, node)) continue;
      return Mismatch("membership",
                      absl::StrCat(GroupName(group), " index ", index.value(), " makes ",
                                   NodeName(node), " a voter; the end of that node's log"),
                      AtLeast(needed.value()), reached.value(),
                      {.nodes = {node}, .groups = {group}, .index = index});
    }
    return std::nullopt;
  }

 private:
  struct Group {
    LogIndex config{1};                 // the index of the last one committed
    FlatMap<NodeId, LogIndex> reached;  // the highest index that each node has ever held
  };

  FlatMap<ShardId, Group> groups_;
};

}  // namespace graphdb::sim
