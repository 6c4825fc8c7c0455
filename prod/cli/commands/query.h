// The `query` and `exec` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddQueryCommands(CommandSet* set);

}  // namespace graphdb::cli
