// The entries of ExternalSorter, and their sort in memory.
//
// Private to this package. Pure functions; thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "absl/strings/string_view.h"
#include "core/base/coding.h"

namespace graphdb::prod::sorting {

// An entry is the sizes of its key and value, four bytes each, then the key, then the value.
inline constexpr size_t kHeadBytes = 8;
inline constexpr size_t kPrefixBytes = 2 * sizeof(uint64_t);

inline size_t EntryBytes(const char* entry) {
  return kHeadBytes + LoadFixed32(entry) + LoadFixed32(entry + 4);
}
inline absl::string_view KeyOf(const char* entry) {
  return {entry + kHeadBytes, LoadFixed32(entry)};
}
inline absl::string_view ValueOf(const char* entry) {
  return {entry + kHeadBytes + LoadFixed32(entry), LoadFixed32(entry + 4)};
}

// The eight bytes from `at` on as a number, with zeros behind the end. `key` is a part of an
// entry's key, so eight bytes precede its end.
inline uint64_t LoadPadded(absl::string_view key, size_t at) {
  if (at >= key.size()) return 0;
  if (at + sizeof(uint64_t) <= key.size()) return LoadBig64(key.data() + at);
  return LoadBig64(key.end() - sizeof(uint64_t)) << 8 * (at + sizeof(uint64_t) - key.size());
}

// An entry with the first 16 bytes of its key as numbers, which decide most comparisons.
struct EntryRef {
  uint64_t high = 0;
  uint64_t low = 0;
  const char* entry = nullptr;

  // The numbers begin at `offset` of the key. Only references with the same offset are comparable.
  static EntryRef Of(const char* entry, size_t offset = 0) {
    absl::string_view key = KeyOf(entry);
    key.remove_prefix(std::min(offset, key.size()));
    const char* const prefix = key.data();
    if (key.size() < kPrefixBytes)
      return {LoadPadded(key, 0), LoadPadded(key, sizeof(uint64_t)), entry};
    return {LoadBig64(prefix), LoadBig64(prefix + 8), entry};
  }

  // Keys ascend; the values of one key descend.
  friend bool operator<(const EntryRef& a, const EntryRef& b) {
    if (a.high != b.high) return a.high < b.high;
    if (a.low != b.low) return a.low < b.low;
    const int order = KeyOf(a.entry).compare(KeyOf(b.entry));
    return order != 0 ? order < 0 : ValueOf(a.entry) > ValueOf(b.entry);
  }
};

// Sorts references with the offset 0, and leaves their numbers undefined. `scratch` is as large.
void SortEntries(std::span<EntryRef> entries, std::span<EntryRef> scratch);

}  // namespace graphdb::prod::sorting
