// The `import` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddImportCommand(CommandSet* set);

}  // namespace graphdb::cli
