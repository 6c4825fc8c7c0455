// TextNumbers: gives each different text a word, without copying those that stay in place.
//
// One thread at a time, except that several may call Find.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

// One step of the hash function of the tables in this package.
inline uint64_t MixWord(uint64_t hash, uint64_t word) {
  __extension__ using Wide = unsigned __int128;
  const Wide product = Wide{hash ^ word ^ 0x2d358dccaa6c78a5} * 0x9e3779b97f4a7c15;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

// The tables in this package are at most half full, and then get four times the slots.
inline size_t SlotsFor(size_t entries, size_t slots) {
  while (2 * entries > slots) slots *= 4;
  return slots;
}

// The bytes by which a vector grows until it has `size` elements.
template <typename T>
size_t GrowthOf(const std::vector<T>& vector, size_t size) {
  size_t capacity = vector.capacity();
  while (capacity < size) capacity += capacity + (capacity == 0 ? 1 : 0);
  return (capacity - vector.capacity()) * sizeof(T);
}

class TextNumbers {
 public:
  // `stays` says that the text outlives this object.
  uint64_t Add(absl::string_view text, bool stays);
  // For a text that has not been added, a word that no other text has.
  uint64_t Find(absl::string_view text) const;
  size_t bytes() const;
  // What bytes() would gain by so many new texts, without their copies.
  size_t GrowthFor(size_t texts) const;

 private:
  struct Entry {
    uint32_t hash = 0;
    uint32_t number = 0;  // from 1 on; 0: the entry is empty
  };

  size_t SlotOf(absl::string_view text, uint32_t hash) const;
  void Grow();

  std::vector<Entry> slots_;  // open addressing
  std::vector<absl::string_view> texts_;
  std::forward_list<std::string> copies_;
  size_t copied_bytes_ = 0;
};

}  // namespace graphdb::cypher
