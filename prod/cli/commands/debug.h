// The `debug bundle` command (docs/formats/bundle.md).
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddDebugCommands(CommandSet* set);

}  // namespace graphdb::cli
