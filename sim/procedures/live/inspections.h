// Inspections: what a thorough operator checks in a live migration besides the graph. Each function
// returns false if the run has ended.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/live/live_parts.h"

namespace graphdb::sim {

// Sends requests that are invalid or go to the wrong process, and checks each refusal. It may be
// called in any state.
bool MisuseCommands(LiveParts& parts);

// These require that the faults have ended.

// A schedule reaches its end in time, and shifted reads are served and compared by the cluster.
// Requires a cluster that follows and is synced.
bool InspectShiftedReads(LiveParts& parts);
// A follower that is damaged or read-only is noticed, and does not become the primary. Call it
// after InspectShiftedReads. The migration may then need a repair.
bool InspectSafeguards(LiveParts& parts);
// The primary's hold lets go of what the follower has. Requires stopped clients.
bool InspectHold(LiveParts& parts);
// The change feed begins where it is asked to. Requires consumers that have caught up.
bool InspectFeed(LiveParts& parts);
// The cluster does not run a request that a proxy has meant for another migration.
bool InspectForeignRequest(LiveParts& parts);
// After the end, the audit log, the holds and the proxies' views are as the state requires.
bool InspectEnd(LiveParts& parts);

}  // namespace graphdb::sim
