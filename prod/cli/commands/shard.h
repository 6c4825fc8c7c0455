// The `shard` commands.
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "prod/cli/command.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

void AddShardCommands(CommandSet* set);

std::string ShardMapText(const v1::ShardMap& map);
nlohmann::ordered_json ShardMapJson(const v1::ShardMap& map);

}  // namespace graphdb::cli
