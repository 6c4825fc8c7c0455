// How a node gives up a store that `graphdb-cli node replace` has retired: the process starts
// itself again, moves the old files aside, and joins as a new store.
//
// Thread-safe (no state). Blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "core/env/event_log.h"
#include "prod/config/config.h"

namespace graphdb::prod {

// Empty for a node that has no peer to be rebuilt from.
std::string RepairAdvice(const config::Config& config);

// Called with the reason for which the node cannot run. Does not return if its store is retired.
void RestartIfReplaced(const config::Config& config, const absl::Status& reason,
                       env::EventLog& log);

// Called first by every start. Does nothing unless RestartIfReplaced has caused it.
absl::Status SetAsideIfReplaced(const config::Config& config, env::EventLog& log);

}  // namespace graphdb::prod
