#include "sim/check/ledger.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

size_t Ledger::acknowledged() const {
  size_t count = 0;
  for (const auto& [id, fate] : fate_) count += fate == Fate::kAcknowledged ? 1 : 0;
  return count;
}

MaybeViolation Ledger::CheckFinal(const std::vector<uint64_t>& present) const {
  const auto bad = [&](uint64_t id, absl::string_view what) {
    const auto fate = fate_.find(id);
    const char* const expected = fate == fate_.end() || fate->second == Fate::kRefused ? "0"
                                 : fate->second == Fate::kAcknowledged                 ? "1"
                                                                                       : "0 or 1";
    const std::string count = absl::StrCat("occurrences of write ", id, ": ");
    return Violation{
        absl::StrCat("ledger.", name_),
        absl::StrCat("write ", id, " ", what),
        {.elements = {id},
         .expected = count + expected,
         .observed = absl::StrCat(count, std::count(present.begin(), present.end(), id))}};
  };
  std::set<uint64_t> seen;
  for (const uint64_t id : present) {
    if (!seen.insert(id).second) return bad(id, "appears twice in the final read");
    const auto fate = fate_.find(id);
    if (fate == fate_.end()) return bad(id, "appears in the final read, but no client made it");
    if (fate->second == Fate::kRefused)
      return bad(id, "was refused or deleted, but appears in the final read");
  }
  for (const auto& [id, fate] : fate_) {
    if (fate == Fate::kAcknowledged && seen.count(id) == 0) {
      return bad(id, "was acknowledged, but is missing from the final read");
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
