#include "core/storage/image/linker.h"

#include <algorithm>
#include <numeric>

#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kChangesPerRange{"image-link-changes", 1u << 20};
constexpr size_t kLinkRangesMax = 32;  // because each costs a pass over all changes
constexpr size_t kBlocksPerLinkStep = 64;

// The position of the first entry in [begin, end) that is not before `change`.
size_t PlaceOf(const AdjacencyBlock& block, size_t begin, size_t end, const ListChange& change) {
  while (begin < end) {
    const size_t middle = begin + (end - begin) / 2;
    if (std::pair(block.nodes[middle], block.relationships[middle]) <
        std::pair(change.other, change.relationship)) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin;
}

// `changes` are sorted.
AdjacencyBlock Merge(const AdjacencyBlock& old, absl::Span<const ListChange> changes) {
  const size_t rows = old.offsets.size() - 1;
  std::vector<uint32_t> offsets(rows + 1);
  std::vector<Number> nodes;
  std::vector<Number> relationships;
  nodes.reserve(old.nodes.size() + changes.size());
  relationships.reserve(old.nodes.size() + changes.size());
  size_t copied = 0;
  const auto copy_to = [&](size_t end) {
    if (end == copied) return;
    nodes.insert(nodes.end(), old.nodes.data() + copied, old.nodes.data() + end);
    relationships.insert(relationships.end(), old.relationships.data() + copied,
                         old.relationships.data() + end);
    copied = end;
  };
  for (const ListChange& change : changes) {
    const size_t row = change.node & (rows - 1);
    copy_to(PlaceOf(old, old.offsets[row], old.offsets[row + 1], change));
    if (change.removes) {
      ++copied;
      --offsets[row + 1];  // wraps around; the sums below do not
      continue;
    }
    nodes.push_back(change.other);
    relationships.push_back(change.relationship);
    ++offsets[row + 1];
  }
  copy_to(old.nodes.size());
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  for (size_t row = 0; row <= rows; ++row) offsets[row] += old.offsets[row];
  return {PagedArray(std::move(offsets)), PagedArray(std::move(nodes)),
          PagedArray(std::move(relationships))};
}

}  // namespace

template <typename Visit>
void Linker::ForEach(Visit visit) const {
  const RelationshipTable& table = image_.relationships;
  for (const auto& [first, end] : unlinked_.added) {
    for (Number number = first; number < end; ++number) {
      visit(table.NodeOf(number, side_), number, false);
    }
  }
  for (const Number number : unlinked_.removed) visit(table.NodeOf(number, side_), number, true);
}

Linker::Linker(const Unlinked& unlinked, TypeNumber type, Side side, GraphImage* image)
    : unlinked_(unlinked),
      type_(type),
      side_(side),
      image_(*image),
      begins_(image->nodes.blocks().size() + 1) {
  ForEach([this](Number node, Number, bool) { ++begins_[(node >> image_.block_bits) + 1]; });
  std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
}

// A counting sort by block comes first, so that each block is sorted within the CPU's cache.
void Linker::GatherRange() {
  const size_t wanted = std::max(kChangesPerRange(), begins_.back() / kLinkRangesMax);
  std::vector<size_t> places;
  for (first_ = end_; end_ + 1 < begins_.size() && begins_[end_] - begins_[first_] < wanted;) {
    places.push_back(begins_[end_++] - begins_[first_]);
  }
  changes_.resize(begins_[end_] - begins_[first_]);
  ForEach([&](Number node, Number number, bool removes) {
    const size_t block = node >> image_.block_bits;
    if (block < first_ || block >= end_) return;
    const Number other = image_.relationships.NodeOf(number, OtherSide(side_));
    changes_[places[block - first_]++] = {node, other, number, removes};
  });
}

absl::StatusOr<bool> Linker::Step() {
  if (next_ == end_) GatherRange();
  Adjacency& lists = image_.relationships.EditLists(type_, side_);
  const AdjacencyBlock empty{{(size_t{1} << image_.block_bits) + 1, 0}, {}, {}};
  for (size_t rebuilt = 0; next_ < end_ && rebuilt < kBlocksPerLinkStep; ++next_) {
    const absl::Span<ListChange> own(changes_.data() + (begins_[next_] - begins_[first_]),
                                     begins_[next_ + 1] - begins_[next_]);
    if (own.empty()) continue;
    std::sort(own.begin(), own.end());
    for (const ListChange& change : own) {
      if (!change.removes) lists.AddSet(image_.nodes.SetOf(change.node));
    }
    GRAPHDB_RETURN_IF_ERROR(lists.blocks.Verify(next_));
    const AdjacencyBlock* const old = lists.blocks.Find(next_);
    lists.blocks.Put(next_, Merge(old != nullptr ? *old : empty, own));
    ++rebuilt;
  }
  return begins_[next_] == begins_.back();
}

}  // namespace graphdb::image
