// The end of a run, after its faults: the operator brings the migration to its end from whatever
// state it is in, and the final oracles compare both sides with the ledger.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/live/live_parts.h"

namespace graphdb::sim {

// These return false if the run has ended with a verdict.
// A drill, if there is one, runs while the cluster is the primary and the source follows it.
bool EndMigration(LiveParts& parts, Activity* drill);
bool CheckMigration(LiveParts& parts);

}  // namespace graphdb::sim
