// graphdb-cli check-queries.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddCheckQueriesCommand(CommandSet* set);

}  // namespace graphdb::cli
