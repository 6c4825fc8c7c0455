// Finds the end of a range of an index by bisection. A descending search is made of such tails,
// because engines and dead spans are read only forward.
#include <algorithm>
#include <string>
#include <utility>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/shard/index/element_scan.h"

namespace graphdb::shard {
namespace {

constexpr unsigned kByteValues = 256;
// After this many probes in a row have found too little, the keys probably share a long prefix.
constexpr size_t kProbesBeforeLeap = 2;

struct TailProbe {
  std::string first;  // position
  size_t entries = 0;
};

absl::StatusOr<TailProbe> CountUpTo(EntryWalker& walker, std::string from, size_t most) {
  TailProbe probe;
  while (probe.entries < most) {
    GRAPHDB_ASSIGN_OR_RETURN(std::string position, walker.Seek(from));
    if (position.empty()) break;
    if (probe.entries++ == 0) probe.first = position;
    from = storage::PrefixRange(std::move(position)).end;
  }
  return probe;
}

// The mean of two strings, each taken as the digits of a fraction.
std::string Halfway(std::string low, std::string high) {
  const size_t size = std::max(low.size(), high.size()) + 1;
  low.resize(size);
  high.resize(size);
  unsigned carry = 0;
  for (size_t i = size; i-- > 0; carry /= kByteValues) {
    carry += unsigned{static_cast<uint8_t>(low[i])} + static_cast<uint8_t>(high[i]);
    low[i] = static_cast<char>(carry % kByteValues);
  }
  for (char& digit : low) {
    const unsigned value = carry * kByteValues + static_cast<uint8_t>(digit);
    digit = static_cast<char>(value / 2);
    carry = value % 2;
  }
  if (low.back() == 0) low.pop_back();
  return low;
}

size_t CommonBytes(const std::string& a, const std::string& b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

absl::StatusOr<std::string> ElementScan::TailOf(const storage::KeyRange& range,
                                                size_t entries) const {
  const auto probe_from = [&](const std::string& from) {
    EntryWalker walker(context_, prefix_, range.end);
    return CountUpTo(walker, from, 2 * entries + 1);
  };
  GRAPHDB_ASSIGN_OR_RETURN(TailProbe low, probe_from(range.begin));
  if (low.entries <= 2 * entries) return range.begin;
  GRAPHDB_COVER("shard.index_bisected");
  // There are too many entries from low.first on, and too few from `high` on.
  std::string high = range.end;
  for (size_t misses = 0, leap = 2;;) {
    std::string after_low = storage::PrefixRange(low.first).end;
    const size_t prefix_bytes = CommonBytes(low.first, high) + leap;
    // This ends the search if entries have turned out to be dead since they were counted.
    if (after_low >= high) return std::move(low.first);
    std::string middle = std::max(Halfway(low.first, high), after_low);
    if (misses >= kProbesBeforeLeap && prefix_bytes < low.first.size()) {
      middle = storage::PrefixRange(low.first.substr(0, prefix_bytes)).end;
      leap *= 2;
    }
    GRAPHDB_ASSIGN_OR_RETURN(TailProbe probe, probe_from(middle));
    if (probe.entries < entries) {
      high = std::move(middle);
      ++misses;
    } else if (probe.entries > 2 * entries) {
      low = std::move(probe);
      misses = 0;
      leap = 2;
    } else {
      return std::move(probe.first);
    }
  }
}

}  // namespace graphdb::shard
