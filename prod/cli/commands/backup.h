// The `backup` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddBackupCommands(CommandSet* set);

}  // namespace graphdb::cli
