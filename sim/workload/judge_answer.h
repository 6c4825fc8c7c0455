// Makes a violation name the client operation whose answer caused it, so that the failure report
// opens at that operation and not at the end of the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "sim/check/history.h"
#include "sim/workload/workload.h"

namespace graphdb::sim {

// Calls `judge`. If that sets `*violation`, the operation is named in a new first line.
inline void JudgeAnswerOf(uint32_t client, const OpOutcome& outcome, MaybeViolation* violation,
                          absl::FunctionRef<void()> judge) {
  const bool failed_before = violation->has_value();
  judge();
  if (failed_before || !violation->has_value()) return;
  (*violation)->message = absl::StrCat(OpName(client, outcome.invoked), " got a wrong answer\n    ",
                                       (*violation)->message);
}

}  // namespace graphdb::sim
