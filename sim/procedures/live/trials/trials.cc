#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

struct Trial {
  void (*run)(Random& rng, Findings& findings);
  int times;  // more for a trial that is cheap or has many cases
};

constexpr Trial kTrials[] = {
    {&TrySafeRetry, 120},
    {&TryRequestId, 8},
    {&TryResponse, 3},
    {&TryRouting, 40},
    {&TryStart, 16},
    {&TryDriver, 5},
    {&TrySwitch, 6},
    {&TryFollowingIndexes, 3},
    {&TryLeaving, 6},
    {&TryRoute, 8},
    {&TryImportIntoFollower, 6},
    {&TryMalformedCall, 16},
    {&TryPull, 4},
    {&TryLink, 2},
    {&TryFeedStream, 14},
    {&TryFeedKeeper, 2},
    {&TryFeedFollower, 4},
    {&TrySnapshotSource, 5},
    {&TryBackfill, 3},
    {&TryFileVerifier, 4},
    {&TryHold, 8},
    {&TryHoldList, 4},
    {&TryStandingHold, 6},
    {&TryMoment, 16},
    {&TryVersionGate, 3},
    {&TryDefinitions, 24},
    {&TrySchemaLimits, 6},
    {&TryVoidKeySets, 3},
    {&TryFollowerBudget, 3},
    {&TryKeyBuild, 24},
    {&TryBudget, 3},
    {&TryIndexPart, 16},
};

}  // namespace

MaybeViolation TryJobs(Random& rng) {
  Findings findings;
  for (const Trial& trial : kTrials) {
    for (int i = 0; i < trial.times && findings.ok(); ++i) trial.run(rng, findings);
  }
  return findings.violation();
}

}  // namespace graphdb::sim::jobs
