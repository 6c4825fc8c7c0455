// Parses YAML text into its documents. Use this instead of YAML::LoadAll, which in yaml-cpp 0.7
// and 0.8 produces empty documents without end when it meets a comma outside of any collection.
//
// Thread-safe (no state).
#pragma once

#include <string>
#include <vector>

#include "yaml-cpp/yaml.h"

namespace graphdb::config {

// Throws YAML::Exception, with the position of the first syntax error.
std::vector<YAML::Node> ParseYamlDocuments(const std::string& text);

}  // namespace graphdb::config
