// Trials that drive one component of core against a model, without a cluster. Each follows the
// workloads that use its component, and reaches the inputs that their clients never send.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "sim/workload/trials/report.h"

namespace graphdb::sim {

// The result depends only on the arguments and the thresholds of the run.
MaybeViolation RunTrialsOf(absl::string_view workload, uint64_t seed);

// Records are laid out as docs/formats/element.md says, and any other bytes are refused.
void TryRecords(Random& rng, TrialReport& report);
// Elements, definitions and users are accepted exactly within their documented limits.
void TryValidation(Random& rng, TrialReport& report);
// Index keys sort as their values do, and a range or a bound omits no value that matches.
void TryIndexKeys(Random& rng, TrialReport& report);
// Temporal values and points are read in each of their notations, and in no other.
void TryNotations(Random& rng, TrialReport& report);
// Full-text queries match and score as docs/developing/search.md says.
void TryTexts(Random& rng, TrialReport& report);
// Searches, expansions and their validation agree with a model while indexes come and go.
void TryTransactions(Random& rng, TrialReport& report);
// A transaction that has read an image conflicts with every change of its result.
void TryVisits(Random& rng, TrialReport& report);
// The saved file of the read cache gives back what was saved, or is refused.
void TrySavedImages(Random& rng, TrialReport& report);
// A batch that is wrong or exceeds a limit is refused for the right reason.
void TryBatchLimits(Random& rng, TrialReport& report);
// A build of unique keys finds duplicates, and a constraint holds even if its keys are void.
void TryKeyBuilds(Random& rng, TrialReport& report);
// A relationship that has lost keys is completed or deleted.
void TryRepairs(Random& rng, TrialReport& report);
// A transaction that is too old, keeps losing, or meets a new constraint gets the right error.
void TryRareEndings(Random& rng, TrialReport& report);
// Reservations stay within the memory budget, and are refused only if they do not fit.
void TryMemoryBudget(Random& rng, TrialReport& report);
// Bolt messages arrive whole and in order, or are refused as docs/limits.md says.
void TryBoltInput(Random& rng, TrialReport& report);
// A Bolt session sends the right requests to a scripted node, and settles unknown outcomes.
void TryBoltRequests(Random& rng, TrialReport& report);
// A Bolt session reports errors, summaries and routes as docs/developing/bolt.md says.
void TryBoltAnswers(Random& rng, TrialReport& report);

}  // namespace graphdb::sim
