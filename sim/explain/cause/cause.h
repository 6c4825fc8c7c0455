// Repeats checks of stored state on the writes of a journal.
//
// Invariants:
//   1. A write is named as the cause only if a check passes before it and fails after it.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/explain/cause/journal.h"

namespace graphdb::sim::cause {

struct Cause {
  const Write* write = nullptr;
  std::string effect;  // what is wrong after the write
};

// Returns nothing unless the oracle's check can be repeated after every write.
std::optional<Cause> FindCause(const Journal& journal, Db db, absl::string_view oracle,
                               absl::string_view message);

// Describes the oldest difference between the newest versions of a migration's two databases, among
// `elements` if there are any. Empty if there is none.
std::string OldestDifference(const Journal& journal, const std::vector<uint64_t>& elements);

}  // namespace graphdb::sim::cause
