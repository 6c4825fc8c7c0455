// The `cluster scrub` commands, and `node rebuild`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

// Requires the groups `cluster` and `node`.
void AddScrubCommands(CommandSet* set);

}  // namespace graphdb::cli
