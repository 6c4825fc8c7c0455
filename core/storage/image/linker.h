// Linker: enters relationships into the adjacency lists of one type and side, and removes others.
// It sorts the changes of a range of nodes at a time, so it needs little memory for a large load.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::image {

// The relationships of one type that have yet to enter or leave their lists.
struct Unlinked {
  void Add(Number number) {
    if (added.empty() || added.back().second != number) added.emplace_back(number, number);
    ++added.back().second;
  }
  bool empty() const { return added.empty() && removed.empty(); }

  std::vector<std::pair<Number, Number>> added;  // ranges, each without its upper end
  std::vector<Number> removed;
};

// A relationship that enters or leaves the list of `node`.
struct ListChange {
  Number node;
  Number other;
  Number relationship;
  bool removes;

  friend bool operator<(const ListChange& a, const ListChange& b) {
    return std::tie(a.node, a.other, a.relationship) < std::tie(b.node, b.other, b.relationship);
  }
};

class Linker {
 public:
  // `unlinked` and `image` outlive it.
  Linker(const Unlinked& unlinked, TypeNumber type, Side side, GraphImage* image);

  // Rebuilds a few blocks of lists. Returns true when none is left.
  absl::StatusOr<bool> Step();

 private:
  template <typename Visit>
  void ForEach(Visit visit) const;
  void GatherRange();

  const Unlinked& unlinked_;
  const TypeNumber type_;
  const Side side_;
  GraphImage& image_;
  std::vector<size_t> begins_;       // for each block of nodes, the changes of the blocks before it
  std::vector<ListChange> changes_;  // of the blocks from first_ up to end_, ordered by block
  size_t first_ = 0;
  size_t end_ = 0;
  size_t next_ = 0;
};

}  // namespace graphdb::image
