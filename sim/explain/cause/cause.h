// Cause: the element, index entry or replica that a violation concerns, its last right state, and
// the step that changed it or passed it by. docs/simulator/failures.md describes the output.
//
// Invariants:
//   1. A cause is `proven` only if the journal shows the subject to be right before the step and
//      wrong after it. Otherwise it reports the subject's last change, and says so.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/explain/cause/journal.h"
#include "sim/explain/recording.h"
#include "sim/run/run.h"

namespace graphdb::sim::cause {

struct Cause {
  struct Moment {
    uint64_t event = 0;  // 0: no particular one
    std::string text;
  };
  std::string subject;  // empty: none was found
  Moment before;
  Moment step;
  std::string after;
  std::vector<std::string> notes = {};
  bool proven = true;
};

// Returns nothing if the run passed, or if its failure is not one of migration, membership or
// indexes.
std::optional<Cause> FindCause(const Journal& journal, const Recording& recording,
                               const RunResult& result, const MessageDescriber& describe);

// The block of lines that `explain` prints. `replay` is the command that repeats the run.
std::string CauseText(const Journal& journal, const Cause& cause, absl::string_view replay);

}  // namespace graphdb::sim::cause
