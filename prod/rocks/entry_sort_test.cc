#include "prod/rocks/entry_sort.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/env/random.h"

namespace graphdb::prod::sorting {
namespace {

using KeyAndValue = std::pair<std::string, std::string>;

// Keys with a common beginning, of which many are equal, end in zeros or are prefixes of others.
std::vector<KeyAndValue> DrawEntries(Random& random) {
  const std::string common(random.Below(40), 'k');
  const uint64_t tail_max = 1 + random.Below(40);
  const uint64_t letters = random.Chance(1, 2) ? 2 : 256;
  std::vector<KeyAndValue> entries(random.Below(random.Chance(1, 2) ? 40 : 5000));
  for (auto& [key, value] : entries) {
    key = common.substr(0, random.Chance(1, 20) ? random.Below(40) : common.size());
    for (uint64_t left = random.Below(tail_max); left > 0; --left) {
      key.push_back(static_cast<char>(random.Below(letters)));
    }
    value = std::string(random.Below(3), 'v');
  }
  return entries;
}

TEST(EntrySortTest, KeysAscendAndTheirValuesDescend) {
  Random random(1);
  for (int round = 0; round < 300; ++round) {
    std::vector<KeyAndValue> expected = DrawEntries(random);
    std::string buffer;
    for (const auto& [key, value] : expected) {
      PutFixed32(&buffer, static_cast<uint32_t>(key.size()));
      PutFixed32(&buffer, static_cast<uint32_t>(value.size()));
      buffer.append(key).append(value);
    }
    std::vector<EntryRef> order;
    for (size_t at = 0; at < buffer.size(); at += EntryBytes(&buffer[at])) {
      order.push_back(EntryRef::Of(&buffer[at]));
    }
    std::vector<EntryRef> scratch(order.size());
    SortEntries(order, scratch);
    std::vector<KeyAndValue> sorted;
    sorted.reserve(order.size());
    for (const EntryRef& ref : order) sorted.emplace_back(KeyOf(ref.entry), ValueOf(ref.entry));
    std::ranges::sort(expected, [](const KeyAndValue& a, const KeyAndValue& b) {
      return a.first != b.first ? a.first < b.first : a.second > b.second;
    });
    ASSERT_EQ(sorted, expected) << "round " << round;
  }
}

}  // namespace
}  // namespace graphdb::prod::sorting
