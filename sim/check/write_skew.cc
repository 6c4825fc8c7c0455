#include "sim/check/write_skew.h"

#include <map>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

MaybeViolation CheckWriteSkew(const std::vector<SkewSide>& acknowledged) {
  std::map<uint64_t, const SkewSide*> blind[2];
  for (const SkewSide& side : acknowledged) {
    if (side.saw_other) continue;
    blind[side.side][side.pair] = &side;
    const auto other = blind[1 - side.side].find(side.pair);
    if (other == blind[1 - side.side].end()) continue;
    return Violation{
        "write-skew",
        absl::StrCat(OpName(side.client, side.at), " and ",
                     OpName(other->second->client, other->second->at),
                     " both committed, but neither saw the other's write to pair ", side.pair),
        WithValues("at least 1 of the 2 transactions sees the other's write", 0)};
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
