// The rows of SHOW DATABASES, SHOW USERS, SHOW PROCEDURES and SHOW FUNCTIONS. A row maps the names
// of columns to values; a column that it lacks is null.
//
// Pure functions; thread-safe.
#pragma once

#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/datum.h"
#include "core/cypher/server_info.h"

namespace graphdb::cypher {

inline constexpr absl::string_view kDefaultDatabase = "neo4j";

// An empty `name` selects all databases. It may be an alias, in any case of letters.
std::vector<DatumMap> DatabaseRows(const ServerInfo& server, absl::string_view name);
std::vector<DatumMap> UserRows(const ServerInfo& server, bool only_current);
std::vector<DatumMap> ProcedureRows();
std::vector<DatumMap> FunctionRows();

}  // namespace graphdb::cypher
