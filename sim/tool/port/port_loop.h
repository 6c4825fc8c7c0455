// The loop that connects a served run to real sockets and to the wall clock.
//
// Virtual time follows the wall clock, so that a client's pauses have their true length. It runs
// ahead only while ServedRun::MayRunAhead, which makes a failover take almost no real time.
//
// One thread only.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "sim/serve/recording_file.h"
#include "sim/serve/served_run.h"
#include "sim/tool/port/tcp_port.h"

namespace graphdb::sim {

int64_t WallClockUnixMs();

// Returns when `stop` does or the run has ended. `record` gets each input before the run does, and
// last a kEnd.
void RunPortLoop(TcpPort& port, ServedRun& run, absl::FunctionRef<bool()> stop,
                 absl::FunctionRef<void(const RecordedInput&)> record);

}  // namespace graphdb::sim
