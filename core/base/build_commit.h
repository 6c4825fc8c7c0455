// The commit that an installed program was built from.
//
// The build leaves a blank field in the program, and tools/package/stamp.py fills it in a copy.
// A new commit therefore invalidates no cached link or test result. Nothing that affects a
// simulated run may depend on the field.
//
// Thread-safe.
#pragma once

#include <string>

namespace graphdb {

// stamp.py finds the field by its label and overwrites the zeros after it.
inline constexpr char kBuildCommitField[80] = "@(#)graphdb-commit=";

// Returns a name such as "0123456789ab" or "0123456789ab-dirty", or "" for a blank field.
inline std::string BuildCommit() {
  // The volatile pointer keeps the compiler from assuming that the field is still blank.
  const char* const volatile field = kBuildCommitField;
  const std::string text = field;
  return text.substr(text.find('=') + 1);
}

// The line that follows the version, or "" for a blank field. It belongs on standard error,
// because scripts rely on the standard output of --version being exactly one line.
inline std::string BuildCommitLine() {
  const std::string commit = BuildCommit();
  return commit.empty() ? "" : "commit " + commit + "\n";
}

}  // namespace graphdb
