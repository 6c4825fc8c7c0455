// The `logs` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddLogsCommand(CommandSet* set);

}  // namespace graphdb::cli
