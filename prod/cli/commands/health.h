// How the commands show the health of the shards, and the command `node can-stop`.
//
// Not synchronised.
#pragma once

#include <string>
#include <vector>

#include "nlohmann/json_fwd.hpp"
#include "prod/cli/invocation.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

// The problems, and then the way out. Empty for a healthy cluster.
std::vector<std::string> HealthLines(const v1::ClusterHealth& health);
// Null if the node that was asked could not judge the health.
nlohmann::ordered_json HealthJson(const v1::ClusterStatus& status);

// Exits with 0 only if every group is known to keep its majority without the node.
ExitCode CanStop(Invocation& call, const std::string& name);

}  // namespace graphdb::cli
