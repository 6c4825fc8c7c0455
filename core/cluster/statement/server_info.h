// Describes this node and its users for SHOW DATABASES and SHOW USERS, from its own replicas.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/control/context.h"
#include "core/cypher/api/server_info.h"

namespace graphdb::cluster::statement {

cypher::ServerInfo DescribeServer(const control::Context& context, std::string current_user);

}  // namespace graphdb::cluster::statement
