// What follows from the digests of replicas and from known damage: who is to blame, what the
// operator is told, and whether a node may be rebuilt.
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/peer.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::scrub {

inline bool IsDamaged(const v1::Damage& damage) {
  return !damage.files().empty() || !damage.groups().empty();
}
bool Affects(const v1::Damage& damage, ShardId group);
// A dispute ends when one of its stores has been given up.
bool IsDisputed(const v1::ReplicaCheck& check, const v1::MetaStateView& meta);

// What is damaged, without advice.
std::string DamageSummary(const v1::Damage& damage);
// Both describe a node. The first is empty if nothing is damaged.
std::string DamageText(const std::string& node, const v1::Damage& damage);
std::string DisputeText(const v1::ReplicaCheck& check);

struct Testimony {
  std::string node;
  v1::ReplicaDigest digest;
};

// Fills the lists of a check. A replica is blamed only if it differs from at least two that agree
// and outnumber every other version (rule D1). Replicas that were blamed before do not count.
// Neither does a version that contradicts itself, as long as there is another one.
v1::ReplicaCheck Judge(const std::vector<Testimony>& testimonies);

// OK if every group in which `store` votes has a majority of running, intact and undisputed
// replicas without it (rule D3). `nodes` are the answers of all members.
absl::Status CheckRebuild(const std::string& name, StoreId store, const v1::MetaStateView& meta,
                          const std::vector<v1::NodeScrub>& nodes);

}  // namespace graphdb::cluster::scrub
