// PackedList: the postings of one term without their positions, in blocks that know an upper bound
// of their scores. A changed list shares its unchanged blocks with the original.
//
// Invariants:
//   1. The ids ascend through all blocks, and no block is empty.
//   2. The peak of a block, and that of the list, covers each of its postings.
//
// Immutable; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/graph/text/postings.h"

namespace graphdb::text {

// What a score needs of a posting.
struct Frequency {
  // kDataLoss if the posting is malformed.
  static absl::StatusOr<Frequency> Of(uint64_t id, absl::string_view occurrences);

  uint64_t id = 0;      // below UINT64_MAX
  uint32_t count = 0;   // of the term in the field; at least 1
  uint32_t length = 0;  // of the field, in terms
};

// A score rises with the count, and falls with the length divided by the count. So these extremes
// bound it, whatever the totals of the index are.
struct Peak {
  void Cover(const Peak& other);

  double count_max = 0;
  double spacing_min = std::numeric_limits<double>::infinity();
};

class PackedBlock {
 public:
  // Requires postings whose ids ascend.
  explicit PackedBlock(absl::Span<const Frequency> postings);

  size_t size() const { return size_; }
  uint64_t first_id() const { return first_id_; }
  uint64_t last_id() const { return last_id_; }
  const Peak& peak() const { return peak_; }
  size_t bytes() const;

  uint64_t IdAt(size_t i) const { return first_id_ + (BitsFrom(i * posting_bits_) & id_mask_); }
  Frequency operator[](size_t i) const {
    const uint64_t both = BitsFrom(i * posting_bits_ + id_bits_);
    return {IdAt(i), LowBits(both, count_bits_), LowBits(both >> count_bits_, length_bits_)};
  }

  // The first index from `from` on whose id is at least `id`. Requires that there is one.
  size_t Find(uint64_t id, size_t from) const {
    // The processor cannot predict these comparisons, so the search has no branch on them.
    for (size_t left = size_ - from; left > 1; left -= left / 2) {
      from += IdAt(from + left / 2 - 1) < id ? left / 2 : 0;
    }
    return from;
  }

 private:
  static uint32_t LowBits(uint64_t value, uint8_t bits) {
    return static_cast<uint32_t>(value & ((uint64_t{1} << bits) - 1));
  }
  size_t Words() const { return size_t{size_} * posting_bits_ / 64 + 2; }
  uint64_t BitsFrom(size_t bit) const {
    const uint64_t* const at = words_.get() + bit / 64;
    return at[0] >> bit % 64 | at[1] << 1 << (63 - bit % 64);
  }

  uint64_t first_id_;
  uint64_t last_id_;
  uint64_t id_mask_ = 0;
  Peak peak_;
  uint32_t size_;
  uint8_t id_bits_ = 0;
  uint8_t count_bits_ = 0;
  uint8_t length_bits_ = 0;
  uint8_t posting_bits_ = 0;  // the sum of the other three
  // For each posting: the distance of its id from the first one, its count, and its length.
  std::shared_ptr<const uint64_t[]> words_;
};

class PackedList {
 public:
  using Ref = std::shared_ptr<const PackedList>;

  // Removes the ids of `removed` that the list has, and then adds `added`. Both may be in any
  // order. kDataLoss if an id would occur twice.
  static absl::StatusOr<Ref> Change(const Ref& list, std::vector<uint64_t> removed,
                                    std::vector<Frequency> added);

  const std::vector<PackedBlock>& blocks() const { return blocks_; }
  const Peak& peak() const { return peak_; }
  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }

  // The positions are invented, so these postings serve no phrase.
  void AddTo(absl::string_view key, Postings* postings) const;

 private:
  bool Has(uint64_t id) const;
  void Append(PackedBlock block);
  absl::Status Append(absl::Span<const Frequency> postings);

  std::vector<PackedBlock> blocks_;
  Peak peak_;
  size_t size_ = 0;
  size_t bytes_ = sizeof(PackedList);
};

}  // namespace graphdb::text
