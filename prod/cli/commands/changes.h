// The `changes` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddChangesCommand(CommandSet* set);

}  // namespace graphdb::cli
