// `graphdb-sim test`: runs an application's own tests under aimed faults, and judges the
// application (docs/simulator/test.md).
//
// One thread; forks.
#pragma once

#include "sim/tool/command_line.h"

namespace graphdb::sim {

// Returns the exit status.
int TestMain(const CommandLine& line);

}  // namespace graphdb::sim
