// The common parts of the command lines that graphdb-sim prints for its user to run.
//
// The scripts of a checkout set GRAPHDB_SIM_COMMAND to "tools/dev sim", which builds the program
// and tells it its commit. Without the variable, a line names the program as it was started.
//
// Thread-safe.
#pragma once

#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

inline constexpr char kUnknownCommit[] = "unknown";

// The words before the command.
std::string ReplayProgram();
// The option that records the commit, with a leading space. It may be empty.
std::string ReplayCommitOption(const std::string& commit);
// Quotes the word if necessary. The result has no ASCII control characters.
std::string ShellWord(absl::string_view word);

}  // namespace graphdb::sim
