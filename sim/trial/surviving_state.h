// Finds state of the application that survives a failed attempt: after the same answers from the
// database, it sends a parameter that the run without faults never sent, and so stores other data.
//
// A random value or the time can look the same, so each finding needs confirmation by further runs.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "sim/trial/retry_check.h"

namespace graphdb::sim::trial {

// Examines the retry and a few transactions after it. Requires a reference.
std::optional<Finding> FindSurvivingState(const ObservedRun& run, const Observed& hit,
                                          const Observed& retry, const Circumstances& given,
                                          StoredHistory& history);

}  // namespace graphdb::sim::trial
