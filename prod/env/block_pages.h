// BlockPages: places blocks in the pages of a file, and keeps the checksum of each page.
//
// Invariant: a block shares a page only with blocks of its own batch, and a page is used again only
// when all of them are gone. A write that fails therefore cannot harm a block that is in use.
//
// Not synchronized.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/check.h"
#include "prod/env/free_ranges.h"

namespace graphdb::prod {

// Offsets and sizes are in bytes.
class BlockPages {
 public:
  explicit BlockPages(uint64_t page_bytes) : page_bytes_(page_bytes) {}

  uint64_t end() const { return free_.end(); }  // of the last page in use
  uint64_t RoundUp(uint64_t offset) const { return Align(offset, page_bytes_); }

  // Returns the offset. `after` is the end of the batch's previous block, which is still in use.
  uint64_t Take(uint64_t size, std::optional<uint64_t> after) {
    uint64_t offset = Align(after.value_or(0), kBlockAlignment);
    if (!after.has_value() || !Extend(RoundUp(offset), RoundUp(offset + size), RoundUp(size))) {
      offset = free_.Take(RoundUp(size));
    }
    if (pages_.size() < end() / page_bytes_) pages_.resize(end() / page_bytes_);
    Hold(offset, size);
    return offset;
  }
  // Adds a user to pages that are in use.
  void Hold(uint64_t offset, uint64_t size) {
    for (uint64_t at = offset / page_bytes_ * page_bytes_; at < offset + size; at += page_bytes_) {
      ++pages_[at / page_bytes_].users;
    }
  }
  void Release(uint64_t offset, uint64_t size) {
    for (uint64_t at = offset / page_bytes_ * page_bytes_; at < offset + size; at += page_bytes_) {
      Page& page = pages_[at / page_bytes_];
      GRAPHDB_CHECK(page.users > 0);
      if (--page.users > 0) continue;
      page = Page();
      free_.Give(at, page_bytes_);
    }
  }

  // Unset for a page that is free, is being written, or is known to be damaged.
  std::optional<uint32_t> ChecksumAt(uint64_t offset) const {
    if (offset >= end() || !pages_[offset / page_bytes_].has_checksum) return std::nullopt;
    return pages_[offset / page_bytes_].checksum;
  }
  // It ignores a free page.
  void SetChecksum(uint64_t offset, std::optional<uint32_t> checksum) {
    Page& page = pages_[offset / page_bytes_];
    page.has_checksum = checksum.has_value() && page.users > 0;
    page.checksum = checksum.value_or(0);
  }

 private:
  static constexpr uint64_t kBlockAlignment = 64;

  struct Page {
    uint32_t checksum = 0;
    uint16_t users = 0;
    bool has_checksum = false;
  };

  static uint64_t Align(uint64_t offset, uint64_t unit) {
    return (offset + unit - 1) / unit * unit;
  }
  // Takes [from, to), unless the file would grow although a free range has `whole` bytes.
  bool Extend(uint64_t from, uint64_t to, uint64_t whole) {
    if (from == to) return true;
    return (from < end() || !free_.Has(whole)) && free_.TakeAt(from, to - from);
  }

  const uint64_t page_bytes_;
  FreeRanges free_;
  std::vector<Page> pages_;
};

}  // namespace graphdb::prod
