// The command `graphdb-cli shell`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddShellCommand(CommandSet* set);

}  // namespace graphdb::cli
