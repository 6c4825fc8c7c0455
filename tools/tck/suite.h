// Runs all of openCypher's TCK. Its features are not part of this repository: they are looked for
// in tck/ below GRAPHDB_SHARED (default: ../shared beside the workspace).
//
// Tests only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/cypher/testing/tck_backend.h"

namespace graphdb::cypher {

inline constexpr char kTckListPath[] = "scenarios/cypher/tck_passing.txt";

struct TckOptions {
  std::string only = {};                 // a part of the names of the features to run
  std::vector<std::string> except = {};  // and of those to leave out
};

struct TckOutcome {
  bool found = false;  // whether the features are there
  // By feature, as its path below features/: the keys of its cases, such as [3] or [4]#2.
  std::map<std::string, std::vector<std::string>> passing;
  int passed = 0;
  std::vector<std::string> failures;
};

// Prints the totals, or that it is skipped.
TckOutcome RunTck(TckBackend& backend, const TckOptions& options);

}  // namespace graphdb::cypher
