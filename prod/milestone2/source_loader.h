// Finds the snapshot and the log behind the path that the operator gave, and loads both.
//
//   a folder                 its snapshot.json and its log; either may be missing
//   a backup archive         the same, after unpacking
//   a file snapshot.json     the same as its folder, since the log holds the later writes
//   another file             that snapshot alone, with a warning if a log is beside it
//
// The source is only read. Not synchronised.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "prod/milestone2/decrypt.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/scratch_folder.h"
#include "prod/milestone2/source_graph.h"

namespace graphdb::milestone2 {

// Error messages do not repeat `path`.
absl::Status LoadSource(const std::string& path, const Key& key, const ScratchFolder& scratch,
                        SourceGraph* graph, Report* report);

}  // namespace graphdb::milestone2
