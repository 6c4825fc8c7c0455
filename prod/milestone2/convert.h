// Converts data of the original Milestone 2 into an ordinary GraphDB snapshot file, which the
// caller restores like any other (docs/operating/milestone2-data.md).
//
// Invariants:
//   1. The file depends only on the resulting graph and its next ids. Its cluster id and
//      snapshot id are derived from them, so an interrupted restore can be run again.
//   2. Memory use does not grow with the graph beyond the bounds of SourceGraph.
//   3. The source is only read, and an error leaves no temporary files.
//
// Errors: kDataLoss for damaged input; kFailedPrecondition or kInvalidArgument where the
// operator has to act; kResourceExhausted if temporary files cannot be written.
// Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "prod/milestone2/options.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/scratch_folder.h"

namespace graphdb::milestone2 {

struct Converted {
  std::unique_ptr<ScratchFolder> folder;  // Holds the file; destroying it removes the file.
  std::string snapshot_file;
  Report report;
};

// Whether `path` is for Convert and not a GraphDB snapshot. It never reads from a pipe.
bool IsMilestone2Data(const std::string& path, const Options& options);

// `path` is a data folder, a snapshot or a backup archive.
absl::StatusOr<Converted> Convert(const std::string& path, const Options& options);

}  // namespace graphdb::milestone2
