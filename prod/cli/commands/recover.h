// `cluster recover`.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddRecoverCommand(CommandSet* set);

}  // namespace graphdb::cli
