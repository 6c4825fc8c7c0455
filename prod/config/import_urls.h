// query.import_urls: the beginnings of the web addresses that statements may read.
#pragma once

#include <string>
#include <vector>

#include "prod/config/yaml_section.h"

namespace graphdb::config {

// A prefix that names only a host gets a slash at its end, so that it allows no other host.
std::vector<std::string> ReadImportUrls(const YamlSection& query, Mistakes* mistakes);

}  // namespace graphdb::config
