// `shard move` and `shard balance`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddShardMoveCommands(CommandSet* set);

}  // namespace graphdb::cli
