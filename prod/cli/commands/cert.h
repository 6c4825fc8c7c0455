// `cert ca`, `cert node` and `cert client`. They work on local files only.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddCertCommands(CommandSet* set);

}  // namespace graphdb::cli
