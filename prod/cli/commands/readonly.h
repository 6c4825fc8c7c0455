// The `readonly` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddReadOnlyCommands(CommandSet* set);

}  // namespace graphdb::cli
