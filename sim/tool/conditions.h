// The conditions and functions of core that an instrumented build observes. The compiler plugin
// tools/blind_spots/pass.cc creates their records; an ordinary build has none.
//
// One thread. A forked process has its own copy of the records.
#pragma once

#include <cstdint>
#include <string>

#include "absl/types/span.h"

namespace graphdb::sim {

struct ConditionRecord {
  // FILE:LINE:COLUMN:KIND. KIND is `entry` for a function, or else `if` or `loop` and a number.
  const char* name;
  uint8_t seen[2];     // by the value of the condition; a function that is entered counts as true
  uint8_t outcome[2];  // the value with which the program continues

  std::string file() const;
  uint32_t line() const;
  bool is_entry() const;
};

absl::Span<ConditionRecord> ConditionRecords();

// A digit for each record: 1 if it was false, 2 if it was true, 3 if it was both, and otherwise 0.
std::string SeenConditions();

}  // namespace graphdb::sim
