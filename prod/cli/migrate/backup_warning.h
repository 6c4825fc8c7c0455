// Warns when a migration leaves the data without the continuous backup that it had.
//
// Not synchronised.
#pragma once

#include <string>

#include "prod/cli/invocation.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

enum class MigrationStep { kCutover, kRollback, kAfterCutover, kAfterRollback };

// Prints at most one warning, and never fails. `source` is the value of --source, or empty.
void WarnAboutBackup(Invocation& call, MigrationStep step, const std::string& source = "");

// For a migration that has ended, whose follower is about to be stopped. Gives that side's backup a
// moment to store its last commits, and warns if it has not. It never fails.
void WarnOfUnstoredCommits(Invocation& call, const v1::MigrationStatus& status);

}  // namespace graphdb::cli
