// Judges what an application did after one of its transactions had met a fault.
//
// Bolt does not say that a transaction is a retry. It counts as one if it begins with the same
// statement, and the run has more such transactions than the run without that fault.
//
// Each run has one aimed fault. Several would be faster, but a failure would not name its cause.
//
// Deterministic thread only.
#pragma once

#include "sim/trial/finding.h"
#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

struct Reaction {
  Findings findings;
  std::string attempts;  // lines on the transaction that was hit, and on what followed it
  bool was_retried = false;
  // The application could not know the outcome, and did not act on a guess.
  bool left_unknown = false;
};

struct Circumstances {
  // Without it, only a transaction with the same parameters counts as a retry, and there are only
  // warnings.
  const ObservedRun* reference = nullptr;
  bool completed = true;  // the command has succeeded
  std::vector<std::string> ignored_properties = {};
  StoredHistory* reference_history = nullptr;
};

// `hit` belongs to `run`.
Reaction JudgeReaction(const ObservedRun& run, const Observed& hit, const Circumstances& given,
                       StoredHistory& history);

}  // namespace graphdb::sim::trial
