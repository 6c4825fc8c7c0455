#include "prod/rocks/entry_sort.h"

#include <array>
#include <bit>
#include <vector>

namespace graphdb::prod::sorting {
namespace {

// Smaller groups, and keys that are alike for longer, are sorted by comparisons.
constexpr size_t kRadixEntriesMin = 24;
constexpr size_t kOffsetMax = 6 * kPrefixBytes;
constexpr int kDigitBitsMax = 11;
constexpr size_t kFetchAhead = 8;

// Entries whose keys are equal before `offset`, at which their numbers begin.
struct Group {
  size_t begin = 0;
  size_t size = 0;
  size_t offset = 0;
  bool in_scratch = false;
};

// Some bits of a reference, which order the references of one group as their keys do, or tie.
//
// Keys have fields that are mostly zeros, or are the same in all of them. So a digit is made of two
// stretches of bits, each of which begins at a bit that varies.
class Digit {
 public:
  // `varying` has the bits that differ among the `count` references. It is not 0.
  Digit(EntryRef varying, size_t count) {
    int bits = std::min(kDigitBitsMax, static_cast<int>(std::bit_width(count)) - 1);
    for (Stretch& stretch : stretches_) {
      stretch.is_low = varying.high == 0;
      uint64_t& word = stretch.is_low ? varying.low : varying.high;
      if (word == 0 || bits == 0) break;
      const auto top = static_cast<int>(std::bit_width(word));
      int shift = std::max(top - bits, 0);
      shift += std::countr_zero(word >> shift);
      stretch.shift = shift;
      stretch.bits = top - shift;
      word &= (uint64_t{1} << shift) - 1;
      bits -= stretch.bits;
    }
  }

  size_t values() const { return size_t{1} << (stretches_[0].bits + stretches_[1].bits); }
  size_t Of(const EntryRef& ref) const {
    return stretches_[0].Of(ref) << stretches_[1].bits | stretches_[1].Of(ref);
  }

 private:
  struct Stretch {
    size_t Of(const EntryRef& ref) const {
      return (is_low ? ref.low : ref.high) >> shift & ((size_t{1} << bits) - 1);
    }

    bool is_low = false;
    int shift = 0;
    int bits = 0;
  };

  std::array<Stretch, 2> stretches_;
};

EntryRef VaryingBits(std::span<const EntryRef> refs) {
  EntryRef varying;
  for (const EntryRef& ref : refs) {
    varying.high |= ref.high ^ refs.front().high;
    varying.low |= ref.low ^ refs.front().low;
  }
  return varying;
}

void LoadNumbers(std::span<EntryRef> refs, size_t offset) {
  for (size_t i = 0; i < refs.size(); ++i) {
    __builtin_prefetch(refs[std::min(i + kFetchAhead, refs.size() - 1)].entry + kHeadBytes);
    refs[i] = EntryRef::Of(refs[i].entry, offset);
  }
}

// `from` may be `to`.
void InsertInOrder(const EntryRef* from, size_t count, EntryRef* to) {
  for (size_t i = 0; i < count; ++i) {
    const EntryRef next = from[i];
    size_t at = i;
    for (; at > 0 && next < to[at - 1]; --at) to[at] = to[at - 1];
    to[at] = next;
  }
}

}  // namespace

// A radix sort from the most significant bit on. Each pass moves a group to the other array.
void SortEntries(std::span<EntryRef> entries, std::span<EntryRef> scratch) {
  std::vector<Group> groups;
  const auto add = [&](const Group& group) {
    if (group.size >= kRadixEntriesMin) return groups.push_back(group);
    InsertInOrder((group.in_scratch ? scratch : entries).data() + group.begin, group.size,
                  entries.data() + group.begin);
  };
  add({.size = entries.size()});
  std::vector<size_t> ends;
  while (!groups.empty()) {
    Group group = groups.back();
    groups.pop_back();
    const auto refs = (group.in_scratch ? scratch : entries).subspan(group.begin, group.size);
    const auto other = (group.in_scratch ? entries : scratch).subspan(group.begin, group.size);
    const EntryRef varying = VaryingBits(refs);
    if (varying.high == 0 && varying.low == 0) {
      if (group.offset < kOffsetMax) {
        group.offset += kPrefixBytes;
        LoadNumbers(refs, group.offset);
        groups.push_back(group);
      } else {
        std::sort(refs.begin(), refs.end());
        if (group.in_scratch) std::ranges::copy(refs, other.begin());
      }
      continue;
    }
    const Digit digit(varying, group.size);
    ends.assign(digit.values() + 1, 0);
    for (const EntryRef& ref : refs) ++ends[digit.Of(ref) + 1];
    for (size_t i = 1; i < ends.size(); ++i) ends[i] += ends[i - 1];
    for (const EntryRef& ref : refs) other[ends[digit.Of(ref)]++] = ref;
    for (size_t i = 0, begin = 0; i < digit.values(); begin = ends[i++]) {
      if (ends[i] == begin) continue;
      add({group.begin + begin, ends[i] - begin, group.offset, !group.in_scratch});
    }
  }
}

}  // namespace graphdb::prod::sorting
