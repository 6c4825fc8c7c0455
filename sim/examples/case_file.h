// The cases of the workload `examples`, and the parser of their files. The format is described in
// docs/contributing/examples.md.
//
// Pure functions; thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/client.pb.h"
#include "sim/env/sim_csv_files.h"
#include "sim/examples/error_class.h"

namespace graphdb::sim {

inline constexpr absl::string_view kPartSeparator = " ;; ";
inline constexpr absl::string_view kPositionMark = "^^";

// One statement or one Bolt dialogue, and its answer.
struct ExampleStep {
  std::string origin;  // file and line
  std::string text;
  v1::MapValue parameters;
  std::string expected;  // a pattern of the result, or of a part of the error message
  ErrorClass error;      // without a type if the step succeeds
  // Of a statement that joins several expressions: the origin of each column.
  std::vector<std::string> column_origins;

  bool writes = false;
  bool dialogue = false;
  bool api_only = false;
  bool on_system = false;
  bool read_only = false;
  bool auto_commit = false;
  // For the two sides of an identity, in place of `expected`.
  bool compared = false;  // its rows and counters are kept for the next step
  bool repeats = false;   // they must equal those of the previous step
  bool ordered = false;   // the order of the rows counts
};

struct ExampleCase {
  std::vector<ExampleStep> steps;
  bool calm_only = false;
};

struct ExampleFile {
  SimCsvFiles::Rows rows;
  bool damaged = false;
};

struct ExampleSet {
  std::vector<ExampleCase> cases;
  std::map<std::string, ExampleFile> files;  // for LOAD CSV
  size_t mismatches_max = 1;                 // after so many, no further case begins
};

// Adds the content of a case file to `set`. An error names the file and the line.
absl::Status ParseCaseFile(absl::string_view name, absl::string_view text, ExampleSet* set);
// The cases of sim/examples/cases, which are part of the program.
ExampleSet EmbeddedExamples();

// Replaces `@@` by `tag`, `%n` and `%uXXXX` by characters, and `<<N:text>>` by N copies of the
// text.
std::string ExpandMacros(absl::string_view text, absl::string_view tag);

}  // namespace graphdb::sim
