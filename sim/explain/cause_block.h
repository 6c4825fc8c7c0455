// The block with which `explain` begins: the subject of a failure, its last right state, the step
// that changed it, and the rows that differ.
//
// Invariants:
//   1. The block says which of these are not known, and contains no raw bytes.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/run/run.h"

namespace graphdb::sim {

// An empty field is taken from the verdict, or else shown as unknown.
struct Cause {
  struct Line {
    std::string label;
    std::string text;
  };
  bool established = false;  // Otherwise the lines only locate the failure.
  std::string summary = {};
  std::string subject = {};
  std::string expected = {};
  std::string observed = {};
  std::string last_right = {};
  std::string step = {};
  std::vector<Line> lines = {};
  std::string stop = {};  // a command that ends the run at the step

  // Ignores an empty text.
  void Add(absl::string_view label, absl::string_view text);
};

// Empty unless an oracle has failed.
std::string CauseBlock(const RunResult& result, Cause cause);

}  // namespace graphdb::sim
