// Warns when a migration leaves the data without the continuous backup that it had.
//
// Not synchronised.
#pragma once

#include <string>

#include "prod/cli/invocation.h"

namespace graphdb::cli {

enum class MigrationStep { kCutover, kRollback, kAfterCutover, kAfterRollback };

// Prints at most one warning, and never fails. `source` is the value of --source, or empty.
void WarnAboutBackup(Invocation& call, MigrationStep step, const std::string& source = "");

}  // namespace graphdb::cli
