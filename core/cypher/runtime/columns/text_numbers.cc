#include "core/cypher/runtime/columns/text_numbers.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/coding.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kWordBytes = sizeof(uint64_t);
constexpr Threshold kFirstTextSlots{"text-slots", 32};
constexpr size_t kCopyBytes = 64;  // beyond the text

// A text of fewer than 8 bytes is its own word, with its length in the highest byte. That of an
// empty text is 0, like that of a text that has not been added, so it counts from 1.
uint64_t WordOfShortText(absl::string_view text) {
  const size_t size = text.size();
  const auto byte = [&text](size_t i) { return uint64_t{static_cast<uint8_t>(text[i])} << 8 * i; };
  uint64_t word = uint64_t{size + 1} << 56;
  if (size >= 4) {
    word |= LoadFixed32(text.data()) | uint64_t{LoadFixed32(text.data() + size - 4)}
                                           << 8 * (size - 4);
  } else if (size > 0) {
    word |= byte(0) | byte(size / 2) | byte(size - 1);
  }
  return word;
}

uint32_t HashOfLongText(absl::string_view text) {
  uint64_t hash = MixWord(0, text.size());
  for (size_t at = 0; at + kWordBytes < text.size(); at += kWordBytes) {
    hash = MixWord(hash, LoadFixed64(text.data() + at));
  }
  return static_cast<uint32_t>(MixWord(hash, LoadFixed64(text.end() - kWordBytes)));
}

}  // namespace

size_t TextNumbers::SlotOf(absl::string_view text, uint32_t hash) const {
  const size_t mask = slots_.size() - 1;
  for (size_t slot = hash & mask;; slot = (slot + 1) & mask) {
    const Entry entry = slots_[slot];
    if (entry.number == 0 || (entry.hash == hash && texts_[entry.number - 1] == text)) return slot;
  }
}

uint64_t TextNumbers::Add(absl::string_view text, bool stays) {
  if (text.size() < kWordBytes) return WordOfShortText(text);
  if (2 * texts_.size() >= slots_.size()) Grow();
  const uint32_t hash = HashOfLongText(text);
  Entry& entry = slots_[SlotOf(text, hash)];
  if (entry.number != 0) return entry.number;
  if (!stays) {
    text = copies_.emplace_front(text);
    copied_bytes_ += kCopyBytes + text.size();
  }
  texts_.push_back(text);
  entry = {hash, static_cast<uint32_t>(texts_.size())};
  return entry.number;
}

uint64_t TextNumbers::Find(absl::string_view text) const {
  if (text.size() < kWordBytes) return WordOfShortText(text);
  return slots_.empty() ? 0 : slots_[SlotOf(text, HashOfLongText(text))].number;
}

void TextNumbers::Grow() {
  const std::vector<Entry> old = std::exchange(
      slots_, std::vector<Entry>(std::max(std::bit_ceil(kFirstTextSlots()), 4 * slots_.size())));
  const size_t mask = slots_.size() - 1;
  for (const Entry entry : old) {
    if (entry.number == 0) continue;
    size_t slot = entry.hash & mask;
    while (slots_[slot].number != 0) slot = (slot + 1) & mask;
    slots_[slot] = entry;
  }
}

size_t TextNumbers::GrowthFor(size_t texts) const {
  const size_t size = texts_.size() + texts;
  const size_t slots = SlotsFor(size, std::max(slots_.size(), std::bit_ceil(kFirstTextSlots())));
  return (slots - slots_.size()) * sizeof(Entry) + GrowthOf(texts_, size);
}

size_t TextNumbers::bytes() const {
  return slots_.size() * sizeof(Entry) + texts_.capacity() * sizeof(texts_[0]) + copied_bytes_;
}

}  // namespace graphdb::cypher
