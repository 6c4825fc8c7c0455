// SIGINT and SIGTERM as a wish to stop, for commands that have something to finish first.
//
// Of the process.
#pragma once

namespace graphdb::sim {

// From now on the two signals end nothing.
void WatchForStop();
bool StopAsked();

}  // namespace graphdb::sim
