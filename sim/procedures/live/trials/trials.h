// Trials of the code around a live migration, the change feed, copies and builds. Each draws
// a situation that a whole run seldom or never reaches, runs the shipped code in it, and compares
// the outcome with what the manual promises. Most run on a ScriptedNode.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/env/random.h"
#include "sim/check/history.h"
#include "sim/procedures/live/trials/findings.h"

namespace graphdb::sim::jobs {

// Runs each trial a few times. Requires that the faults of the run have ended.
MaybeViolation TryJobs(Random& rng);

void TrySafeRetry(Random& rng, Findings& findings);
void TryRequestId(Random& rng, Findings& findings);
void TryResponse(Random& rng, Findings& findings);
void TryRouting(Random& rng, Findings& findings);

void TryStart(Random& rng, Findings& findings);
void TryDriver(Random& rng, Findings& findings);
void TrySwitch(Random& rng, Findings& findings);
void TryFollowingIndexes(Random& rng, Findings& findings);
void TryLeaving(Random& rng, Findings& findings);
void TryRoute(Random& rng, Findings& findings);
void TryImportIntoFollower(Random& rng, Findings& findings);
void TryMalformedCall(Random& rng, Findings& findings);
void TryPull(Random& rng, Findings& findings);
void TryLink(Random& rng, Findings& findings);

void TryBudget(Random& rng, Findings& findings);
void TryFollowerBudget(Random& rng, Findings& findings);

void TryFeedStream(Random& rng, Findings& findings);
void TryFeedKeeper(Random& rng, Findings& findings);
void TryFeedFollower(Random& rng, Findings& findings);

void TrySnapshotSource(Random& rng, Findings& findings);
void TryBackfill(Random& rng, Findings& findings);
void TryFileVerifier(Random& rng, Findings& findings);

void TryHold(Random& rng, Findings& findings);
void TryHoldList(Random& rng, Findings& findings);
void TryStandingHold(Random& rng, Findings& findings);
void TryMoment(Random& rng, Findings& findings);
void TryVersionGate(Random& rng, Findings& findings);

void TryDefinitions(Random& rng, Findings& findings);
void TrySchemaLimits(Random& rng, Findings& findings);
void TryVoidKeySets(Random& rng, Findings& findings);
void TryIndexPart(Random& rng, Findings& findings);
void TryKeyBuild(Random& rng, Findings& findings);

// For ScriptedNode::AwaitDespite: often none of about so many requests.
inline uint64_t DrawFailure(Random& rng, uint64_t requests) {
  return rng.Chance(1, 2) ? 0 : 1 + rng.Below(requests);
}

template <typename T, size_t kSize>
T Pick(Random& rng, const T (&values)[kSize]) {
  return values[rng.Below(kSize)];
}

template <typename T>
T& Any(Random& rng, std::vector<T>& values) {
  return values[rng.Below(values.size())];
}

}  // namespace graphdb::sim::jobs
