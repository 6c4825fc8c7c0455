// ImageHop: the adjacency lists of an image that one hop of a pattern follows.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/threshold.h"
#include "core/graph/element.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {

// A search that only marks the nodes of its lists passes so many entries in one step, and counts so
// many as one row of work.
inline constexpr Threshold kImageEntriesPerStep{"search-step-entries", 16'384};
inline constexpr size_t kImageEntriesPerRow = 8;

class ImageHop {
 public:
  struct List {
    const image::Adjacency* adjacency = nullptr;
    image::TypeNumber type = 0;
    image::Side side = image::kStart;  // of the node that the hop begins at
    bool skips_loops = false;          // another list has them too
    bool tests_labels = false;         // some of its nodes may lack them

    bool admits_all() const { return !skips_loops && !tests_labels; }
  };

  // Without `types`, it follows all. `image` outlives it.
  ImageHop(const image::GraphImage& image, graph::Direction direction,
           const std::vector<std::string>& types, const std::vector<std::string>& end_labels);

  const std::vector<List>& lists() const { return lists_; }
  bool Admits(const List& list, image::Number from, image::Number to) const {
    return !(list.skips_loops && from == to) &&
           (!list.tests_labels || end_sets_[image_.nodes.SetOf(to)] != 0);
  }
  // For a loop over `nodes` that is about to read the lists of nodes[at]. Finding a list and
  // reading it each miss the processor's cache, so both are begun for later nodes.
  void Prefetch(std::span<const image::Number> nodes, size_t at) const {
    constexpr size_t kNodesAhead = 4;
    for (const List& list : lists_) {
      if (at + 2 * kNodesAhead < nodes.size())
        list.adjacency->Prefetch(nodes[at + 2 * kNodesAhead]);
      if (at + kNodesAhead >= nodes.size()) continue;
      __builtin_prefetch(list.adjacency->Of(nodes[at + kNodesAhead]).nodes);
    }
  }
  // Whether the hop follows this relationship from that node.
  bool Follows(image::Number relationship, image::Number from) const;

 private:
  const image::GraphImage& image_;
  std::vector<uint8_t> end_sets_;  // whether each label set has the labels
  std::vector<List> lists_;
};

}  // namespace graphdb::cypher
