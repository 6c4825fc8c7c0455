// Output that contains a user's text. Invalid UTF-8 and control characters other than LF are
// escaped.
//
// One thread.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace graphdb::sim {

// To standard output, at once.
void PrintEscaped(absl::string_view text);
// To standard error, after the program's name.
void PrintProblem(absl::string_view message);
// Does nothing if `path` is empty. A command first writes an empty file, which finds a bad path
// early and leaves no outdated report if it is killed.
absl::Status WriteJunit(const std::string& path, const std::string& xml);

}  // namespace graphdb::sim
