// graphdb-sim diverge: the first event in which two runs differ, in what, and what
// each did just before and after it.
//
//   graphdb-sim diverge RUN -- RUN      each as after `graphdb-sim run`
//   graphdb-sim diverge RUN             the same run twice: is it deterministic?
//
// One thread; forks.
#pragma once

#include <string>
#include <vector>

#include "sim/explain/failure.h"
#include "sim/tool/command_line.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// Compares the two runs of `line`. The exit status: 0 where they are equal, 1
// where they differ, 3 where one died of something else than a check.
// `describe` says what a message between nodes means.
int DivergeMain(const CommandLine& line, const ProgramFactory& factory, bool statements,
                const MessageDescriber& describe);

}  // namespace graphdb::sim
