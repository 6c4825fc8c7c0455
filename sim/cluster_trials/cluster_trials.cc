#include "sim/cluster_trials/cluster_trials.h"

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

constexpr ClusterTrialKind kKinds[] = {
    {"edits of the topology", "membership", 40, &TryTopologyEdits},
    {"automatic repair", "zones", 150, &TryAutomaticRepair},
    {"the next config", "membership", 150, &TryConfigStep},
    {"the census of voters", "membership", 40, &TryVoterCensus},
    {"a new leader's topology", "membership", 10, &TryTopologySync},
    {"the node commands", "membership", 20, &TryMembershipJob},
    {"the health", "health", 80, &TryHealth},
    {"cluster status", "status", 15, &TryStatusJob},
    {"shard map validate", "status", 10, &TryShardMapJob},
    {"stats", "operator", 30, &TryStatsJob},
    {"cluster recover", "recover", 25, &TryRecoverJob},
    {"the user commands", "users", 20, &TryUsersJob},
    {"cluster upgrade", "upgrade-hold", 15, &TryUpgradeJob},
    {"readonly", "fence", 10, &TryReadOnlyJob},
    {"the verdict of a comparison", "scrub", 100, &TryVerdict},
    {"a comparison of replicas", "scrub", 15, &TryComparison},
    {"a recount", "scrub", 30, &TryRecount},
    {"node rebuild", "scrub", 20, &TryRebuildJob},
    {"cluster scrub", "scrub", 20, &TryScrubJob},
    {"bootstrap", "admission", 60, &TryBootstrap},
    {"admission", "admission", 100, &TryAdmission},
    {"the identity file", "admission", 40, &TryIdentityFile},
    {"the start checks", "admission", 40, &TryStartChecks},
    {"the check of a store", "membership", 30, &TryStoreCheck},
    {"the roster", "membership", 12, &TryRoster},
    {"steps of the cluster version", "version", 10, &TryVersionSteps},
    {"the vitals of peers", "fitness", 20, &TryPeerVitals},
    {"outages of peers", "status", 10, &TryOutageWatch},
    {"probes of links", "fitness", 5, &TryLinkWatch},
    {"messages of peers", "admission", 20, &TryPeerLink},
    {"a call of a leader", "liveness", 20, &TryRouterCall},
    {"the router's timestamps", "timestamps", 6, &TryRouterTimestamps},
    {"a read of the past", "past", 20, &TryPastRead},
};

}  // namespace

absl::Span<const ClusterTrialKind> ClusterTrialKinds() { return kKinds; }

MaybeViolation TryCases(const ClusterTrialKind& kind, uint64_t seed) {
  Random rng(StreamSeed(seed, kind.name, 0));
  for (int number = 0; number < kind.cases; ++number) {
    const std::string flaw = kind.run(rng);
    if (flaw.empty()) continue;
    return Violation{kind.oracle, absl::StrCat("a trial of ", kind.name, ": ", flaw)};
  }
  return std::nullopt;
}

MaybeViolation TryClusterParts(uint64_t seed) {
  for (const ClusterTrialKind& kind : kKinds) {
    if (MaybeViolation violation = TryCases(kind, seed)) return violation;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
