// The `hold` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddHoldCommands(CommandSet* set);

}  // namespace graphdb::cli
