// Judges a write after whose lost answer the application has stopped. It repeats the transaction
// on the model, to tell whether the application could do so too, and looks for the writes with
// which the run without faults went on.
//
// Deterministic thread only.
#pragma once

#include "sim/trial/retry_check.h"

namespace graphdb::sim::trial {

// A note if the repetition is safe and no related write is missing, and otherwise a warning. The
// caller puts the failure of the command before the title. Requires a reference with its history.
Finding JudgeUnknownOutcome(const ObservedRun& run, const Observed& hit, const Circumstances& given,
                            StoredHistory& history);

}  // namespace graphdb::sim::trial
