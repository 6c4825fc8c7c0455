// The sections `node`, `history`, `backup` and `upgrade` of a node's config. Private to
// prod/config.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "prod/config/config.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {

void ReadOperationsSections(const YamlSection& root, Config* config);
// Lines for `--check-config`, only for the keys that the file gives.
std::string DescribeOperations(const Config& config);

}  // namespace graphdb::config
