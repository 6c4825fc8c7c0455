#include "core/graph/text/packed_list.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::text {
namespace {

constexpr Threshold kBlockPostings{"block-postings", 128};
constexpr size_t kAllocationBytes = 32;  // for the reference count and the allocator

// Removes the items up to `last_id` from the front of `*items`, and returns them.
template <typename T, typename IdOf>
absl::Span<const T> TakeThrough(uint64_t last_id, IdOf id_of, absl::Span<const T>* items) {
  size_t count = 0;
  while (count < items->size() && std::invoke(id_of, (*items)[count]) <= last_id) ++count;
  return std::exchange(*items, items->subspan(count)).first(count);
}

}  // namespace

absl::StatusOr<Frequency> Frequency::Of(uint64_t id, absl::string_view occurrences) {
  ByteReader in(occurrences);
  uint64_t length = 0;
  uint32_t count = 0;
  in.Varint64(&length);
  for (uint64_t step = 0; !in.empty() && in.Varint64(&step);) ++count;
  if (count == 0 || length > UINT32_MAX || id == UINT64_MAX) {
    return absl::DataLossError("an entry of a full-text index is malformed");
  }
  return Frequency{id, count, static_cast<uint32_t>(length)};
}

void Peak::Cover(const Peak& other) {
  count_max = std::max(count_max, other.count_max);
  spacing_min = std::min(spacing_min, other.spacing_min);
}

PackedBlock::PackedBlock(absl::Span<const Frequency> postings)
    : first_id_(postings.front().id),
      last_id_(postings.back().id),
      size_(static_cast<uint32_t>(postings.size())) {
  GRAPHDB_CHECK_SIM(std::ranges::is_sorted(postings, {}, &Frequency::id));
  uint32_t counts = 0;
  uint32_t lengths = 0;
  for (const Frequency& one : postings) {
    counts |= one.count;
    lengths |= one.length;
    const double count = one.count;
    peak_.Cover({count, one.length / count});
  }
  id_bits_ = static_cast<uint8_t>(std::bit_width(last_id_ - first_id_));
  id_mask_ = id_bits_ == 0 ? 0 : UINT64_MAX >> (64 - id_bits_);
  count_bits_ = static_cast<uint8_t>(std::bit_width(counts));
  length_bits_ = static_cast<uint8_t>(std::bit_width(lengths));
  posting_bits_ = static_cast<uint8_t>(id_bits_ + count_bits_ + length_bits_);
  std::shared_ptr<uint64_t[]> words = std::make_shared<uint64_t[]>(Words());
  size_t bit = 0;
  const auto put = [&](uint64_t value, uint8_t bits) {
    uint64_t* const at = words.get() + bit / 64;
    at[0] |= value << bit % 64;
    at[1] |= value >> 1 >> (63 - bit % 64);
    bit += bits;
  };
  for (const Frequency& one : postings) {
    put(one.id - first_id_, id_bits_);
    put(one.count, count_bits_);
    put(one.length, length_bits_);
  }
  words_ = std::move(words);
}

size_t PackedBlock::bytes() const {
  return sizeof(PackedBlock) + kAllocationBytes + Words() * sizeof(uint64_t);
}

absl::StatusOr<PackedList::Ref> PackedList::Change(const Ref& list, std::vector<uint64_t> removed,
                                                   std::vector<Frequency> added) {
  std::erase_if(removed, [&list](uint64_t id) { return !list->Has(id); });
  if (removed.empty() && added.empty()) return list;
  std::ranges::sort(removed);
  std::ranges::sort(added, {}, &Frequency::id);
  absl::Span<const uint64_t> to_remove = removed;
  absl::Span<const Frequency> to_add = added;
  auto next = std::make_shared<PackedList>();
  std::vector<Frequency> kept;
  std::vector<Frequency> merged;
  for (const PackedBlock& block : list->blocks_) {
    const uint64_t last_id = &block == &list->blocks_.back() ? UINT64_MAX : block.last_id();
    const auto leaving = TakeThrough(last_id, std::identity(), &to_remove);
    const auto entering = TakeThrough(last_id, &Frequency::id, &to_add);
    if (leaving.empty() && entering.empty()) {
      next->Append(block);
      continue;
    }
    kept.clear();
    for (size_t i = 0; i < block.size(); ++i) {
      if (!std::ranges::binary_search(leaving, block.IdAt(i))) kept.push_back(block[i]);
    }
    merged.resize(kept.size() + entering.size());
    std::ranges::merge(kept, entering, merged.begin(), {}, &Frequency::id, &Frequency::id);
    GRAPHDB_RETURN_IF_ERROR(next->Append(merged));
  }
  GRAPHDB_RETURN_IF_ERROR(next->Append(to_add));
  next->blocks_.shrink_to_fit();
  return next;
}

void PackedList::AddTo(absl::string_view key, Postings* postings) const {
  std::string occurrences;
  for (const PackedBlock& block : blocks_) {
    for (size_t i = 0; i < block.size(); ++i) {
      const Frequency one = block[i];
      occurrences.clear();
      PutVarint64(&occurrences, one.length);
      occurrences.append(one.count, '\1');
      postings->Add({key, one.id, occurrences});
    }
  }
}

bool PackedList::Has(uint64_t id) const {
  const auto block = std::ranges::lower_bound(blocks_, id, {}, &PackedBlock::last_id);
  return block != blocks_.end() && block->IdAt(block->Find(id, 0)) == id;
}

void PackedList::Append(PackedBlock block) {
  GRAPHDB_CHECK_SIM(blocks_.empty() || blocks_.back().last_id() < block.first_id());
  peak_.Cover(block.peak());
  size_ += block.size();
  bytes_ += block.bytes();
  blocks_.push_back(std::move(block));
}

absl::Status PackedList::Append(absl::Span<const Frequency> postings) {
  if (std::ranges::adjacent_find(postings, {}, &Frequency::id) != postings.end()) {
    return absl::DataLossError("a full-text index has two entries for one term and element");
  }
  for (size_t left = (postings.size() + kBlockPostings() - 1) / kBlockPostings(); left > 0;
       --left) {
    const size_t size = postings.size() / left;
    Append(PackedBlock(postings.first(size)));
    postings.remove_prefix(size);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::text
