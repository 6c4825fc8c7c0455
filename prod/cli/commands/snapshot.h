// The `snapshot` commands.
#pragma once

#include <string>

#include "core/snapshot/snapshot_reader.h"
#include "prod/cli/command.h"

namespace graphdb::cli {

void AddSnapshotCommands(CommandSet* set);

// The checks of `snapshot verify`. An error names the file.
absl::StatusOr<snapshot::SnapshotSummary> VerifySnapshotFile(const std::string& path);

}  // namespace graphdb::cli
