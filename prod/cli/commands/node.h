// `node list`, `add`, `replace`, `set-address`, `drain` and `remove`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddNodeCommands(CommandSet* set);

}  // namespace graphdb::cli
