// Judges a set of files by their headers: whether each delta can continue the others (rule C4).
//
// Pure functions; thread-safe.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "core/snapshot/snapshot_lines.h"

namespace graphdb::snapshot {

// kDataLoss if `file` is a delta whose history has no full snapshot among `files`, while one of
// them is a full snapshot or an earlier delta of another history of the same database. Complete
// chains of several histories may therefore be given together, in any order.
absl::Status CheckSameHistory(const SnapshotHeader& file, const std::vector<SnapshotHeader>& files);

}  // namespace graphdb::snapshot
