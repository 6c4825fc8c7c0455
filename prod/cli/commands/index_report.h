// Definitions of indexes and constraints in the output of commands.
//
// Thread-safe (no state).
#pragma once

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/graph/schema.h"
#include "nlohmann/json_fwd.hpp"

namespace graphdb::cli {

// One line for each definition, between `before` and `after`.
std::string IndexLines(const std::vector<graph::IndexDefinition>& definitions,
                       absl::string_view before, absl::string_view after = "");
nlohmann::ordered_json IndexesJson(const std::vector<graph::IndexDefinition>& definitions);

}  // namespace graphdb::cli
