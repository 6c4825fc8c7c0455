// Trials of the parts of one replica. Without a cluster around them, they reach in a millisecond
// the states that need hours of expiry, many sessions or several transfers at once.
//
// Deterministic thread only.
#pragma once

#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// Runs each of the following a few times.
MaybeViolation TryReplicaParts(Random& rng);

// Commits on up to three shards, under lost and late requests, janitors and floors (rules T2, T6).
MaybeViolation TryCommits(Random& rng);
// The scan for the digest of a live migration, under overlapping steps, new streams, Raft snapshots
// and damage (rule M3).
MaybeViolation TryDigestScans(Random& rng);
// Imports with unique keys, takeovers, aborts and late copies of their entries (rules M1, M2, X12).
MaybeViolation TryImportSteps(Random& rng);
// Sets of unique keys that are built, written, collected and dropped, across an upgrade (rules X7
// and X15).
MaybeViolation TryKeySets(Random& rng);
// The load that a run of staged unique keys becomes, under pauses and damage (rule X7).
MaybeViolation TryKeyRuns(Random& rng);
// Entries of the meta group, some of which come from an outdated state (rules A5, B4 and P4).
MaybeViolation TryMetaEntries(Random& rng);
// Attempts and retries of many sessions, while their records expire and move to another shard
// (rules T7 and M4).
MaybeViolation TryRetries(Random& rng);
// Paged searches at recent timestamps that use short lists, between writes (rule X13).
MaybeViolation TryShortLists(Random& rng);
// Time marks under a wall clock that jumps, and under changing leaders (rule B5).
MaybeViolation TryClockSteps(Random& rng);
// Several shards that send snapshots to one node, of which some fall silent (rule L9).
MaybeViolation TrySnapshotTurns(Random& rng);

}  // namespace graphdb::sim
