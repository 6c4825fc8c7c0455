// `shard repair`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddShardRepairCommand(CommandSet* set);

}  // namespace graphdb::cli
