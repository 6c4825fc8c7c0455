// Reads the files of a rehearsal with the code that the server and graphdb-cli use for them. The
// results are plain values, so no code of prod runs inside a simulation.
//
// Calls block. Every error names its file.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/rehearse/plan.h"

namespace graphdb::sim::rehearse {

inline constexpr size_t kScriptFileBytesMax = size_t{4} << 20;

absl::StatusOr<std::vector<Statement>> ReadScript(const std::string& path, ScriptKind kind);
absl::StatusOr<GraphSample> ReadSnapshot(const std::string& path, uint64_t elements_max);
// Refuses a larger graph, instead of taking a sample.
absl::StatusOr<GraphSample> ReadWholeSnapshot(const std::string& path, uint64_t elements_max);
// Sets the layouts of `system`. Returns notes on what the rehearsal does not model.
absl::StatusOr<std::vector<std::string>> ReadConfigs(const std::vector<std::string>& paths,
                                                     Change change, System* system);

// Sets the cluster and the outages of `system`. Returns notes, as above.
absl::StatusOr<std::vector<std::string>> ReadBundle(const std::string& path, Change change,
                                                    System* system);
// The load of a bundle's rehearsal if the user gives no statements.
std::vector<Statement> DefaultStatements();

}  // namespace graphdb::sim::rehearse
