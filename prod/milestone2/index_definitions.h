// Keeps the report's list of index definitions as the snapshot and the log define and drop
// them. A definition that lacks a member is still listed.
//
// Not synchronised.
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "prod/milestone2/report.h"

namespace graphdb::milestone2 {

void DefinePropertyIndex(const nlohmann::json& definition, Report* report);
void DropPropertyIndex(const nlohmann::json& definition, Report* report);
void DefineVectorIndex(const nlohmann::json& definition, Report* report);
void DropVectorIndex(const nlohmann::json& definition, Report* report);

// After the last log record: turns the property indexes into indexes on all nodes. One that cannot
// become an index stays in `property_indexes`, with the reason.
void CarryPropertyIndexes(Report* report);

}  // namespace graphdb::milestone2
