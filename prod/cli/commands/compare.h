// The `diff` and `validate-consistency` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddCompareCommands(CommandSet* set);

}  // namespace graphdb::cli
