// The rows of TERMINATE, and of the SHOW commands that are not about the schema. A row maps the
// names of columns to values; a column that it lacks is null.
//
// Pure functions; thread-safe.
#pragma once

#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/api/server_info.h"
#include "core/cypher/api/system_commands.h"
#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

inline constexpr absl::string_view kDefaultDatabase = "neo4j";

// An empty `name` selects all databases. It may be an alias, in any case of letters.
std::vector<DatumMap> DatabaseRows(const ServerInfo& server, absl::string_view name);
std::vector<DatumMap> UserRows(const ServerInfo& server, bool only_current);
std::vector<DatumMap> ProcedureRows();
// As in Neo4j, the functions of APOC count as user-defined.
std::vector<DatumMap> FunctionRows(bool built_in, bool of_library);
// All of them if `names` is null.
std::vector<DatumMap> SettingRows(const ServerInfo& server, const std::vector<std::string>* names);
DatumMap TransactionRow(const StatementInfo& statement);
DatumMap TerminationRow(absl::string_view id, const Termination& termination);

}  // namespace graphdb::cypher
