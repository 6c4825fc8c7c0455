// The `metrics` command.
#pragma once

#include "prod/cli/command.h"

namespace graphdb::cli {

void AddMetricsCommand(CommandSet* set);

}  // namespace graphdb::cli
