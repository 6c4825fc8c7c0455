// The `raft` commands.
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "prod/cli/command.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

void AddRaftCommands(CommandSet* set);

std::string RaftText(const v1::RaftStats& stats);
nlohmann::ordered_json RaftJson(const v1::RaftStats& stats);

}  // namespace graphdb::cli
