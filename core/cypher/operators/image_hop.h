// ImageHop: the adjacency lists of an image that one hop of a pattern follows.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/graph/element.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {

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
  // Whether the hop follows this relationship from that node.
  bool Follows(image::Number relationship, image::Number from) const;

 private:
  const image::GraphImage& image_;
  std::vector<uint8_t> end_sets_;  // whether each label set has the labels
  std::vector<List> lists_;
};

}  // namespace graphdb::cypher
