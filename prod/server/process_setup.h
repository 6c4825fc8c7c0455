// Settings of the whole process that a node and a write proxy make before they start a thread.
#pragma once

namespace graphdb::prod {

// Blocks SIGTERM and SIGINT, and ignores SIGPIPE and SIGHUP.
void BlockStopSignals();
// Waits for one of the blocked signals. Returns false if it cannot wait.
bool WaitForStopSignal();

void RaiseFileLimit();

// Debian builds Abseil with its deadlock detector on, which records every lock that gRPC takes.
void DisableDeadlockDetection();

}  // namespace graphdb::prod
