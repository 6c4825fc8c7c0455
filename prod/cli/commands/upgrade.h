// The `cluster upgrade` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddUpgradeCommands(CommandSet* set);

}  // namespace graphdb::cli
