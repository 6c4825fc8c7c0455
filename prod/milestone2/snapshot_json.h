// Loads the JSON of a Milestone 2 snapshot into a SourceGraph.
//
// The text is parsed as a stream. Memory holds one element at a time; the derived maps and the
// content of indexes are skipped without being kept.
//
// Not synchronised.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "prod/milestone2/input.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/source_graph.h"

namespace graphdb::milestone2 {

// Reads `json` to its end. `name` is what the report calls the file. kDataLoss names the
// element or the position that is damaged.
absl::Status LoadSnapshotJson(Input& json, const std::string& name, SourceGraph* graph,
                              Report* report);

}  // namespace graphdb::milestone2
