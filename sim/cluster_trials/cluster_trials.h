// Trials of the parts of core/cluster that decide about members, health, damage and admission.
//
// A run of a whole cluster seldom has several unusual nodes at once, or a command that meets a
// rival at the right moment. A trial draws such a situation directly, and costs microseconds.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

struct ClusterTrialKind {
  const char* name;
  const char* oracle;
  int cases;  // for one seed
  std::string (*run)(Random& rng);
};

absl::Span<const ClusterTrialKind> ClusterTrialKinds();
MaybeViolation TryCases(const ClusterTrialKind& kind, uint64_t seed);
// Runs the cases of every kind.
MaybeViolation TryClusterParts(uint64_t seed);

// Each runs one case, and returns the broken rule or an empty text.
std::string TryTopologyEdits(Random& rng);
std::string TryAutomaticRepair(Random& rng);
std::string TryConfigStep(Random& rng);
std::string TryVoterCensus(Random& rng);
std::string TryTopologySync(Random& rng);
std::string TryMembershipJob(Random& rng);
std::string TryHealth(Random& rng);
std::string TryStatusJob(Random& rng);
std::string TryShardMapJob(Random& rng);
std::string TryStatsJob(Random& rng);
std::string TryRecoverJob(Random& rng);
std::string TryUsersJob(Random& rng);
std::string TryUpgradeJob(Random& rng);
std::string TryReadOnlyJob(Random& rng);
std::string TryVerdict(Random& rng);
std::string TryComparison(Random& rng);
std::string TryRecount(Random& rng);
std::string TryRebuildJob(Random& rng);
std::string TryScrubJob(Random& rng);
std::string TryBootstrap(Random& rng);
std::string TryAdmission(Random& rng);
std::string TryIdentityFile(Random& rng);
std::string TryStartChecks(Random& rng);
std::string TryStoreCheck(Random& rng);
std::string TryRoster(Random& rng);
std::string TryVersionSteps(Random& rng);
std::string TryPeerVitals(Random& rng);
std::string TryOutageWatch(Random& rng);
std::string TryLinkWatch(Random& rng);
std::string TryPeerLink(Random& rng);
std::string TryRouterCall(Random& rng);
std::string TryRouterTimestamps(Random& rng);
std::string TryPastRead(Random& rng);

}  // namespace graphdb::sim
