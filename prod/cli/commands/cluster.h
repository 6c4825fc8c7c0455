// The `cluster` group and `cluster status`.
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "prod/cli/command.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

void AddClusterCommands(CommandSet* set);

// For a healthy cluster that accepts writes, the text is the table alone. Scripts compare it.
std::string StatusText(const v1::ClusterStatus& status);
nlohmann::ordered_json StatusJson(const v1::ClusterStatus& status);
// True if the cluster has formed, all nodes are healthy and all groups have their preferred leader.
bool IsHealthy(const v1::ClusterStatus& status);

}  // namespace graphdb::cli
