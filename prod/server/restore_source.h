// Chooses how `graphdb restore` reads its input: data of the original Milestone 2 is first
// converted to a temporary snapshot (prod/milestone2); anything else is restored directly.
//
// The calling thread does the work.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "prod/server/restore_command.h"

namespace graphdb::prod {

// Like RestoreSnapshot. A conversion that fails does not touch the data folder, and the report
// of one that succeeds comes first in the result.
absl::StatusOr<std::string> RestoreFromSource(RestoreOptions options);

}  // namespace graphdb::prod
