// The `load` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddLoadCommand(CommandSet* set);

}  // namespace graphdb::cli
