// The indexes and constraints of a live migration: how the statements of SchemaChanges reach the
// two sides, and the checks at the end.
//
// A function that returns false has ended the run. Deterministic thread only.
#pragma once

#include "sim/procedures/live/live_parts.h"

namespace graphdb::sim {

// Most statements go to the primary, and some to the follower.
SchemaChanges::Send SendToEitherSide(RemoteNetwork& network, const MigrationWatch& watch);

// The primary has the acknowledged definitions, and its constraints hold for `graph`.
bool CheckDefinitionsOfPrimary(LiveParts& parts, const LedgerGraph& graph);

}  // namespace graphdb::sim
