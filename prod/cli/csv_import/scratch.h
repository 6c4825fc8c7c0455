// The sorters of an import, whose files lie in $TMPDIR and disappear with the process.
//
// Thread-safe.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "core/env/sorter.h"

namespace graphdb::cli {

std::unique_ptr<env::Sorter> NewScratchSorter();

// Fails if no temporary file can be created.
absl::Status CheckScratchDirectory();

}  // namespace graphdb::cli
