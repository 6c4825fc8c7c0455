// Advice: what a statement's author may want to know, beside its result.
//
// Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/cypher/api/execution_host.h"

namespace graphdb::cypher {

inline constexpr size_t kGraphNamesMax = 64;

// A name that a statement looks for in the graph. If no element has it, it may be misspelled.
struct GraphName {
  enum class Kind : uint8_t { kLabel, kType, kPropertyKey };
  Kind kind = Kind::kLabel;
  std::string name;
  uint32_t offset = 0;  // of its first use
};

struct Advice {
  std::vector<Notification> notifications;  // those that hold for every graph
  std::vector<GraphName> names;             // the first kGraphNamesMax
};

}  // namespace graphdb::cypher
