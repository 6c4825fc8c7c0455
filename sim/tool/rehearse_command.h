// graphdb-sim rehearse: reads the user's files, runs the seeds in worker processes, shrinks the
// first failure and writes the reports.
//
// One thread; forks.
#pragma once

#include "sim/tool/command_line.h"

namespace graphdb::sim {

// Returns the exit status.
int RehearseMain(const GivenOptions& args);

}  // namespace graphdb::sim
