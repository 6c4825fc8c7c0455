// The end of a run, after its faults: the operator brings the migration to its end from whatever
// state it is in, and the final oracles compare both sides with the ledger.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/live/live_parts.h"

namespace graphdb::sim {

// These return false if the run has ended with a verdict.
bool EndMigration(LiveParts& parts);
bool CheckMigration(LiveParts& parts);

}  // namespace graphdb::sim
