// The `cluster key` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddClusterKeyCommands(CommandSet* set);

}  // namespace graphdb::cli
