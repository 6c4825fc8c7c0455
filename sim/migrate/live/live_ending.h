// The end of a run, after its faults: the operator brings the migration to its end from whatever
// state it is in, and the final oracles compare both sides with the ledger.
//
// Deterministic thread only.
#pragma once

#include "sim/migrate/live/live_parts.h"

namespace graphdb::sim {

// Returns false if the run has ended with a verdict.
bool EndMigration(LiveParts& parts);
// Waits until the replicas of one side have settled, and checks their logs and engines. Requires
// that every node holds every shard. Returns false as above.
bool CheckReplicas(Sides& sides, Side side);

}  // namespace graphdb::sim
