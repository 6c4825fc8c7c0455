// ImagePathSearch: one shortest path between two nodes of an image, by a breadth-first search from
// both ends. It works on the numbers of the nodes, and looks up only the relationships of the path.
//
// It lists as visited (rule R3) only the nodes that it has expanded before the sides met. No
// shorter path can avoid them, and they determine which of the shortest paths it finds.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/cypher/operators/hop_visits.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/node_marks.h"

namespace graphdb::cypher {

class ImagePathSearch {
 public:
  // Whether one path is enough, and any relationship of the types may be in it.
  static bool Serves(const ExecutionContext& context, const ShortestPathNode& plan);

  ImagePathSearch(ExecutionContext& context, const ShortestPathNode& plan);

  // Returns false if there is no path. `path` is in the order of the pattern, and lacks
  // Edge::other.
  txn::AsyncOr<bool> Find(ElementId from, ElementId to, std::vector<Edge>* path);

 private:
  // The nodes that one end has reached, level by level.
  struct Side {
    Side(ExecutionContext& context, graph::Direction direction,
         const std::vector<std::string>& types);
    void Begin(image::Number origin);
    size_t frontier_size() const { return nodes.size() - next; }

    ImageHop hop;
    HopVisits visits;
    NodeMarks marks;
    std::vector<image::Number> nodes;
    std::vector<uint32_t> parents;  // beside `nodes`, as places in it
    size_t next = 0;                // the first node that has not been expanded
  };

  // Expands one level. Returns true if it has reached the other side, at the last of its nodes.
  txn::AsyncOr<bool> Deepen(Side& side, const Side& other);
  static bool Expand(Side& side, const Side& other, size_t* work);
  // Appends the relationships from `node` back to the origin of the side.
  void Descend(const Side& side, image::Number node, std::vector<Edge>* path);
  Edge EdgeBetween(const Side& side, image::Number from, image::Number to);

  ExecutionContext& context_;
  const ShortestPathNode& plan_;
  const image::GraphImage& image_;
  Side left_;
  Side right_;
  MemoryCharge charge_;
};

}  // namespace graphdb::cypher
