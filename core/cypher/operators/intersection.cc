#include "core/cypher/operators/intersection.h"

#include <algorithm>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

// A binary search takes about as long as marking or testing this many nodes.
constexpr Threshold kNodesPerSearch{"intersection-ratio", 12};

}  // namespace

image::Neighbors EntriesTo(image::Neighbors list, image::Number node) {
  // Without a branch that depends on the data, which the processor would often mispredict.
  size_t first = 0;
  for (size_t left = list.size; left > 1; left -= left / 2) {
    first += list.nodes[first + left / 2 - 1] < node ? left / 2 : 0;
  }
  if (first < list.size && list.nodes[first] < node) ++first;
  size_t end = first;
  while (end < list.size && list.nodes[end] == node) ++end;
  return {list.nodes + first, list.relationships + first, end - first};
}

template <typename F>
void Intersection::ForEachNeighbor(image::Number anchor, F f) const {
  for (const ImageHop::List& list : hop_.lists()) {
    const image::Neighbors neighbors = list.adjacency->Of(anchor);
    std::for_each(neighbors.nodes, neighbors.nodes + neighbors.size, f);
  }
}

size_t Intersection::DegreeOf(image::Number anchor) const {
  size_t degree = 0;
  for (const ImageHop::List& list : hop_.lists()) degree += list.adjacency->Of(anchor).size;
  return degree;
}

bool Intersection::Mark(image::Number anchor, size_t calls) {
  if (anchor == marked_) return true;
  const size_t degree = DegreeOf(anchor);
  if (degree > calls * kNodesPerSearch() || degree > 16 * kMarkWords) return false;
  marks_.resize(kMarkWords);
  uint64_t* const marks = marks_.data();
  if (marked_ != image::kNoNumber) {
    ForEachNeighbor(marked_, [marks](image::Number node) { marks[node / 64 % kMarkWords] = 0; });
  }
  if (marked_ == image::kNoNumber || !GRAPHDB_MUTANT("query.marks-each-anchor")) {
    ForEachNeighbor(anchor, [marks](image::Number node) {
      marks[node / 64 % kMarkWords] |= uint64_t{1} << node % 64;
    });
  }
  marked_ = anchor;
  return true;
}

image::Neighbors Intersection::Narrow(image::Neighbors list, image::Number anchor) {
  if (list.size == 0) return list;
  const bool searches = DegreeOf(anchor) * kNodesPerSearch() < list.size;
  if (!searches && !Mark(anchor, list.size)) return list;
  if (nodes_.size() < list.size) {
    nodes_.resize(list.size);
    relationships_.resize(list.size);
  }
  image::Number* const nodes = nodes_.data();
  image::Number* const relationships = relationships_.data();
  size_t size = 0;
  if (!searches) {
    for (size_t i = 0; i < list.size; ++i) {
      nodes[size] = list.nodes[i];
      relationships[size] = list.relationships[i];
      size += MayReach(list.nodes[i]) ? 1 : 0;
    }
    return {nodes, relationships, size};
  }
  GRAPHDB_COVER("query.intersects_by_search");
  wanted_.clear();
  ForEachNeighbor(anchor, [this](image::Number node) { wanted_.push_back(node); });
  std::sort(wanted_.begin(), wanted_.end());
  wanted_.erase(std::unique(wanted_.begin(), wanted_.end()), wanted_.end());
  for (const image::Number node : wanted_) {
    const image::Neighbors found = EntriesTo(list, node);
    std::copy_n(found.nodes, found.size, nodes + size);
    std::copy_n(found.relationships, found.size, relationships + size);
    size += found.size;
  }
  return {nodes, relationships, size};
}

}  // namespace graphdb::cypher
