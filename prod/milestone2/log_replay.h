// Applies the write-ahead log of the original Milestone 2 to a SourceGraph.
//
// Like the original, it stops at the first record that is incomplete or fails its checksum; the
// report gets a warning with the offset and the bytes left. A record whose checksum is right
// but which cannot be applied is an error, because skipping it would lose a write.
//
// Not synchronised.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "prod/milestone2/decrypt.h"
#include "prod/milestone2/input.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/source_graph.h"

namespace graphdb::milestone2 {

struct LogSettings {
  std::string name;     // What the report calls the file.
  bool snappy = false;  // wal_compressed.log: big-endian fields and Snappy payloads.
  Key key;
};

absl::Status ReplayLog(Input& log, const LogSettings& settings, SourceGraph* graph, Report* report);

}  // namespace graphdb::milestone2
