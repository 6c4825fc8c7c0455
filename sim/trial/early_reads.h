// Warns of a write that relies on what an earlier transaction of its client has read. A second
// client could write in between, which a test with one client never shows.
//
// Deterministic thread only.
#pragma once

#include "sim/trial/finding.h"
#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

// At most one warning for each kind of write.
Findings CheckEarlyReads(const ObservedRun& run, StoredHistory& history);

}  // namespace graphdb::sim::trial
