// The section `bolt`, which the files of a node and of a write proxy share. Private to prod/config.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "prod/config/config.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {

// Reads all keys but `tls`. If the port listens on every interface, it is advertised under
// `reachable_host` by default.
BoltConfig ReadBoltSection(const YamlSection& bolt, const std::string& reachable_host,
                           Mistakes* mistakes);

// Returns the line of --check-config that lists the allowed origins, or nothing if there are none.
std::string DescribeOrigins(const BoltConfig& bolt);

}  // namespace graphdb::config
