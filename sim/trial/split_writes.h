// Warns of an amount that one transaction takes from an element, and the next adds to another. No
// retry helps if the application stops between the two.
//
// Pure function; thread-safe.
#pragma once

#include "sim/trial/finding.h"
#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

// At most one warning for each kind of write.
Findings CheckSplitWrites(const ObservedRun& run);

}  // namespace graphdb::sim::trial
