// The `export` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddExportCommand(CommandSet* set);

}  // namespace graphdb::cli
