// Intersection: narrows adjacency lists to the nodes that another hop reaches from an anchor node.
//
// A much shorter list of the anchor is searched for in the other one. Otherwise the anchor's
// neighbors are marked in a small bitmap, which serves all rows with that anchor. The result may
// keep nodes that the anchor does not reach.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/cypher/operators/image_hop.h"

namespace graphdb::cypher {

// The entries of a list that lead to one node.
image::Neighbors EntriesTo(image::Neighbors list, image::Number node);

class Intersection {
 public:
  explicit Intersection(ImageHop hop) : hop_(std::move(hop)) {}

  // The result is sorted like `list`, and valid until the next call.
  image::Neighbors Narrow(image::Neighbors list, image::Number anchor);
  // Returns false if marking is not worth it for so many calls of MayReach.
  bool Mark(image::Number anchor, size_t calls);
  bool MayReach(image::Number node) const {
    return (marks_[node / 64 % kMarkWords] >> node % 64 & 1) != 0;
  }

 private:
  static constexpr size_t kMarkWords = 1024;

  size_t DegreeOf(image::Number anchor) const;
  template <typename F>
  void ForEachNeighbor(image::Number anchor, F f) const;

  ImageHop hop_;
  image::Number marked_ = image::kNoNumber;
  std::vector<uint64_t> marks_;
  std::vector<image::Number> wanted_;
  std::vector<image::Number> nodes_;
  std::vector<image::Number> relationships_;
};

}  // namespace graphdb::cypher
