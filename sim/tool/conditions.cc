#include "sim/tool/conditions.h"

#include <cstdlib>
#include <cstring>

#include "absl/strings/match.h"

// The linker defines these if the section exists.
extern "C" {
[[gnu::weak]] extern graphdb::sim::ConditionRecord __start_graphdb_conditions[];
[[gnu::weak]] extern graphdb::sim::ConditionRecord __stop_graphdb_conditions[];
}

namespace graphdb::sim {

std::string ConditionRecord::file() const { return {name, std::strchr(name, ':')}; }

uint32_t ConditionRecord::line() const {
  return static_cast<uint32_t>(std::strtoul(std::strchr(name, ':') + 1, nullptr, 10));
}

bool ConditionRecord::is_entry() const { return absl::EndsWith(name, ":entry"); }

absl::Span<ConditionRecord> ConditionRecords() {
  ConditionRecord* const first = __start_graphdb_conditions;
  return {first, static_cast<size_t>(__stop_graphdb_conditions - first)};
}

std::string SeenConditions() {
  std::string digits;
  for (const ConditionRecord& record : ConditionRecords()) {
    digits += static_cast<char>('0' + record.seen[0] + 2 * record.seen[1]);
  }
  return digits;
}

}  // namespace graphdb::sim
