// graphdb-sim serve: a simulated cluster behind a real Bolt port, and the replay of its recordings.
//
// The main thread only.
#pragma once

#include "sim/tool/command_line.h"

namespace graphdb::sim {

// Returns the exit status.
int ServeMain(const GivenOptions& options);

}  // namespace graphdb::sim
