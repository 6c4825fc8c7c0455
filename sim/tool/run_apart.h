// RunApart: one run in a process of its own, so that a failed check, which ends the
// process, is a verdict like any other.
//
//   Recording recording;
//   trace.recorder = &recording;
//   Apart apart = RunApart(options, factory, std::move(trace),
//                          [&](const RunResult&) { return Lines(recording); });
//
// What the trace's callbacks and recorder change, they change in that process alone: `notes`
// is called there when the run has ended or is about to die, and says what of it comes back.
//
// One thread; forks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sim/run/run.h"

namespace graphdb::sim {

using Notes = std::vector<std::string>;

struct Apart {
  RunResult result;
  Notes notes;  // none where the process died of something else than a check
};

// `notes` may be empty.
Apart RunApart(const RunOptions& options, const ProgramFactory& factory, RunTrace trace,
               const std::function<Notes(const RunResult&)>& notes);

}  // namespace graphdb::sim
