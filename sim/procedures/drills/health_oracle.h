// HealthOracle: compares the health that a node reports with the replicas that really exist
// (rule H1).
//
// A report may be too cautious for a while, because a node can be slow or a leader new. It may
// never be too confident.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

// The answer of /readyz. It is empty if the node is ready.
std::string WhyNotReady(World& world, NodeId node);

class HealthOracle {
 public:
  // Nodes are bits.
  struct Group {
    LogIndex epoch;  // of the newest config that any replica has shown
    uint64_t voters = 0;
    bool joint = false;
    uint64_t holders = 0;  // running nodes whose replicas have data
    LogIndex known_epoch;  // of the newest config that one of those has
    uint64_t known_voters = 0;

    bool HasMajorityWithout(uint64_t nodes) const;
    friend bool operator==(const Group&, const Group&) = default;
  };
  using Groups = std::map<ShardId, Group>;

  explicit HealthOracle(Console& console) : console_(console) {}

  // Call it before nodes are crashed, so that it knows the voters of groups that lose all of them.
  const Groups& Look();
  // Asks once. The report must not count on a replica that is not there.
  void CheckOnce();
  // Asks until the report is exact, which requires that no replica is moving.
  void AwaitExact();

 private:
  v1::ClusterHealth Ask();
  MaybeViolation Overstatement(const v1::ClusterHealth& health) const;
  MaybeViolation Inexactness(const v1::ClusterHealth& health) const;
  bool AllSurvive(uint64_t nodes) const;
  uint64_t NodesOfZone(const v1::ZoneStatus& zone) const;

  Console& console_;
  Groups groups_;
};

}  // namespace graphdb::sim
