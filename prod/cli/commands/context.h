// The `context` commands, which name clusters.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddContextCommands(CommandSet* set);

}  // namespace graphdb::cli
