// The list of all graphdb-cli commands.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

CommandSet AllCommands();

}  // namespace graphdb::cli
