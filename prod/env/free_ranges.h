// FreeRanges: divides a file into ranges, and reuses those that are given back by best fit.
//
// Not synchronized.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace graphdb::prod {

class FreeRanges {
 public:
  uint64_t end() const { return end_; }  // of the last range in use

  // Returns the offset.
  uint64_t Take(uint64_t size) {
    const auto fit = by_size_.lower_bound({size, 0});
    if (fit == by_size_.end()) return std::exchange(end_, end_ + size);
    const auto [length, offset] = *fit;
    Remove(offset);
    if (length > size) Add(offset + size, length - size);
    return offset;
  }

  // Whether Take would use a free range below the end.
  bool Has(uint64_t size) const { return by_size_.lower_bound({size, 0}) != by_size_.end(); }

  // Returns false if those bytes are not free. Requires that the byte before them is in use.
  bool TakeAt(uint64_t offset, uint64_t size) {
    if (offset == end_) {
      end_ += size;
      return true;
    }
    const auto range = by_offset_.find(offset);
    if (range == by_offset_.end() || range->second < size) return false;
    const uint64_t length = Remove(offset);
    if (length > size) Add(offset + size, length - size);
    return true;
  }

  void Give(uint64_t offset, uint64_t size) {
    if (by_offset_.contains(offset + size)) size += Remove(offset + size);
    if (const auto next = by_offset_.lower_bound(offset); next != by_offset_.begin()) {
      const auto [before, length] = *std::prev(next);
      if (before + length == offset) {
        offset = before;
        size += Remove(before);
      }
    }
    if (offset + size == end_) {
      end_ = offset;
    } else {
      Add(offset, size);
    }
  }

 private:
  void Add(uint64_t offset, uint64_t size) {
    by_offset_.emplace(offset, size);
    by_size_.emplace(size, offset);
  }
  uint64_t Remove(uint64_t offset) {
    const uint64_t size = by_offset_.extract(offset).mapped();
    by_size_.erase({size, offset});
    return size;
  }

  std::map<uint64_t, uint64_t> by_offset_;  // the sizes of the free ranges below end_
  std::set<std::pair<uint64_t, uint64_t>> by_size_;
  uint64_t end_ = 0;
};

}  // namespace graphdb::prod
