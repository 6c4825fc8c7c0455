#include "core/cluster/node/founder.h"

#include <algorithm>
#include <vector>

#include "core/base/cover.h"
#include "core/shard/records.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kFoundingStep = Duration::Milliseconds(10);
// Nodes that are started later than this join at the regular pace.
constexpr Duration kFoundingTime = Duration::Seconds(3);
// By then a config has been reported to the meta group, and a heartbeat has told of its commit.
constexpr Duration kConfigKnownAfter = Duration::Milliseconds(220);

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

// Until then a new voter would ignore a transfer of leadership, which holds up the group's writes.
bool Founder::VotersKnowConfig(const GroupHost& host) {
  const raft::Config& config = host.raft()->config();
  if (config.voters.size() == 1) return true;
  const Instant now = env_.clock.Monotonic();
  auto& [epoch, since] = configs_[host.group()];
  if (std::exchange(epoch, config.epoch) != config.epoch) since = now;
  return now - since >= kConfigKnownAfter;
}

void Founder::Tick() {
  const Instant now = env_.clock.Monotonic();
  // Only the transfers to the preferred leaders remain.
  if (groups_.meta().formed()) until_ = std::min(until_, now + kConfigKnownAfter);
  if (now >= until_) return;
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
    if (host == nullptr || !host->is_leader()) continue;
    if (HasReachedVersion(group) && VotersKnowConfig(*host)) advance_(*host);
  }
  if (groups_.HasMajorityOfPeers()) keeper_.Tick();
}

}  // namespace graphdb::cluster
