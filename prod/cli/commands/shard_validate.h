// The `shard validate` and `shard map validate` commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddShardValidateCommands(CommandSet* set);

}  // namespace graphdb::cli
