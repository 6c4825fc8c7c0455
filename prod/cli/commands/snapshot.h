// The `snapshot` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddSnapshotCommands(CommandSet* set);

}  // namespace graphdb::cli
