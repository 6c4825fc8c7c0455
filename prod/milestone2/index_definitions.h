// Keeps the report's list of index definitions as the snapshot and the log define and drop
// them. No index is carried over, so a definition that lacks a member is still listed.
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

}  // namespace graphdb::milestone2
