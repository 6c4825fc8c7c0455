// Finds the cause of a violation, and selects the facts of a journal that touched its subjects. The
// subjects come from the clue and the message, so a new oracle needs no code here.
//
// Pure functions; thread-safe.
#pragma once

#include "sim/explain/cause/journal.h"
#include "sim/explain/story.h"

namespace graphdb::sim::cause {

// `replay` is the command that repeats the run.
Evidence FindEvidence(const Journal& journal, const Recording& recording, const RunResult& result,
                      const MessageDescriber& describe, absl::string_view replay);

}  // namespace graphdb::sim::cause
