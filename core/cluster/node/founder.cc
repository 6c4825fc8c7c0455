#include "core/cluster/node/founder.h"

#include <vector>

#include "core/base/cover.h"
#include "core/shard/records.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kFoundingStep = Duration::Milliseconds(10);
// Nodes that are started later than this join at the regular pace.
constexpr Duration kFoundingTime = Duration::Seconds(3);

}  // namespace

void Founder::Start(uint32_t version) {
  GRAPHDB_COVER("cluster.founded_quickly");
  groups_.meta_host()->FoundAtLeastAt(version);
  until_ = env_.clock.Monotonic() + kFoundingTime;
  Tick();
}

bool Founder::HasReachedVersion(ShardId group) const {
  if (group == kMetaGroup) return true;
  const auto state =
      shard::GetRecord<v1::ShardStateRecord>(env_.kv, "shard state", shard::StateKey(group));
  if (!state.ok()) return false;
  const std::optional<v1::ShardStateRecord>& stored = *state;
  return stored.has_value() && stored->cluster_version() >= groups_.meta().cluster_version();
}

void Founder::Tick() {
  if (groups_.meta().formed() || env_.clock.Monotonic() >= until_) return;
  env_.scheduler.After(kFoundingStep, "founder.tick", [this] { Tick(); });
  std::vector<ShardId> running;
  groups_.VisitHosts([&running](const GroupHost& host) {
    if (host.running()) running.push_back(host.group());
  });
  // No other node has a vote yet, so there is no leader to wait for.
  for (const ShardId group : running) {
    if (campaigned_.contains(group)) continue;
    GroupHost& host = *groups_.Find(group);
    if (host.is_leader() || host.Campaign()) campaigned_.insert(group);
  }
  if (groups_.meta().cluster_id().empty()) return;
  if (groups_.LeadsMeta() && !std::exchange(greeted_, true)) admission_.GreetPeers();
  groups_.TickShards(groups_.meta().cluster_version());
  // A shard takes one step for each version, which is quickest while it has one replica.
  for (const ShardId group : running) {
    GroupHost* const host = groups_.Find(group);
    if (host != nullptr && host->is_leader() && HasReachedVersion(group)) advance_(*host);
  }
  if (groups_.HasMajorityOfPeers()) keeper_.Tick();
}

}  // namespace graphdb::cluster
