// The `cluster connectivity` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddConnectivityCommand(CommandSet* set);

}  // namespace graphdb::cli
