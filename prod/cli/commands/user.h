// `user add`, `passwd`, `remove` and `list`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddUserCommands(CommandSet* set);

}  // namespace graphdb::cli
