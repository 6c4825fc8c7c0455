// The options of a node's parts that follow from its config file.
//
// Pure functions.
#pragma once

#include <vector>

#include "core/cluster/api/node_options.h"
#include "prod/config/config.h"
#include "prod/operator/connectivity.h"
#include "prod/server/preflight.h"

namespace graphdb::prod {

const char* VersionOf(const config::Config& config);
cluster::NodeOptions NodeOptionsOf(const config::Config& config);
// `members` includes this node.
ConnectivityOptions ConnectivityOptionsOf(const config::Config& config, const TlsMaterial& tls,
                                          const std::vector<cluster::PeerSpec>& members);

}  // namespace graphdb::prod
