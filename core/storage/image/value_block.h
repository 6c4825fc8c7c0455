// ValueBlock: the values of one property for a block of nodes or relationships.
//
// Each value is a kind and one word. A boolean, an integer or a float is the word itself. Anything
// else lies in the block's arena, and the word is its offset and its length.
//
// Value type; thread-safe while it is not changed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <tuple>

#include "absl/strings/string_view.h"
#include "core/env/paged_array.h"
#include "core/graph/value.h"

namespace graphdb::image {

enum class ValueKind : uint8_t { kAbsent, kBoolean, kInteger, kFloat, kText, kEncoded };

// The word of a value in an arena has its length in this many low bits.
inline constexpr int kLengthBits = 16;
inline constexpr size_t kValueBytesMax = (size_t{1} << kLengthBits) - 1;  // read_cache.value_max

struct ValueView {
  ValueKind kind = ValueKind::kAbsent;
  uint64_t word = 0;        // of a boolean, an integer or a float
  absl::string_view bytes;  // of a text, or of any other value as graph::EncodeValue writes it

  friend bool operator==(const ValueView&, const ValueView&) = default;
};

// Requires a value as graph::ForEachEncodedProperty gives it.
ValueView ViewOfEncoded(absl::string_view encoded);
// Null for an absent value.
graph::Value ValueOf(const ValueView& view);

class ValueBlock {
 public:
  explicit ValueBlock(size_t rows = 0);

  ValueView At(size_t row) const {
    const uint64_t word = words_[row];
    if (kinds_[row] < ValueKind::kText) return {kinds_[row], word, {}};
    return {kinds_[row], 0, {arena_.data() + (word >> kLengthBits), word & kValueBytesMax}};
  }
  // Requires at most kValueBytesMax bytes that do not lie in this block.
  void Set(size_t row, const ValueView& value);

  void Prefetch(size_t row) const {
    __builtin_prefetch(words_.data() + row);
    if (has_gaps()) __builtin_prefetch(kinds_.data() + row);
  }

  const ValueKind* kinds() const { return kinds_.data(); }
  const uint64_t* words() const { return words_.data(); }
  const char* arena() const { return arena_.data(); }
  // The kind of all values that are present, or kEncoded if they have several.
  ValueKind kind() const { return kind_; }
  bool has_gaps() const { return counts_[0] > 0; }

  auto arrays() { return std::tie(words_, kinds_, arena_); }
  auto summary() { return std::tie(kind_, counts_, unused_bytes_); }

 private:
  void Compact();

  ValueKind kind_ = ValueKind::kAbsent;
  std::array<uint32_t, 6> counts_{};  // by kind
  env::PagedArray<uint64_t> words_;
  env::PagedArray<ValueKind> kinds_;
  env::PagedArray<char> arena_;
  size_t unused_bytes_ = 0;  // of the arena
};

}  // namespace graphdb::image
