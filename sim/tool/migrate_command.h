// graphdb-sim migrate: runs drawn plans of a live migration on all cores, and reports each failure
// with its replay line. The plan with seed S is the run of `graphdb-sim run --live --seed S`.
//
// One thread; forks.
#pragma once

#include "sim/tool/command_line.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// Returns the exit status.
int MigrateMain(const GivenOptions& args, const ProgramFactory& factory);

}  // namespace graphdb::sim
