// GraphImage: the whole graph as of one timestamp, in the form that queries work on: numbered
// nodes, packed adjacency lists and typed property columns (docs/internals/read-cache.md).
//
// It is derived from the shards and never stored. An image does not change: ImageEditor makes the
// next one, which shares all blocks that have not changed.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "core/graph/element.h"
#include "core/graph/statistics.h"
#include "core/storage/image/node_table.h"
#include "core/storage/image/properties.h"
#include "core/storage/image/relationship_table.h"

namespace graphdb::image {

struct GraphImage {
  // A block has 2 to the power of `bits` rows; `bits` is at least 1.
  explicit GraphImage(int bits)
      : block_bits(bits),
        nodes(bits),
        relationships(bits),
        node_properties(bits),
        relationship_properties(bits) {}

  // kNoNumber if there is no such element.
  Number Find(ElementId id) const;
  Number Find(const graph::Relationship& relationship) const;
  // Requires node_properties.complete().
  graph::Node NodeAt(Number node) const;
  // Its properties are left out unless they are asked for and complete.
  graph::Relationship RelationshipAt(Number number, bool with_properties) const;

  uint64_t elements() const { return nodes.live() + relationships.live(); }
  uint64_t deleted() const { return nodes.numbered() + relationships.numbered() - elements(); }
  size_t bytes() const {
    return nodes.bytes() + relationships.bytes() + node_properties.bytes() +
           relationship_properties.bytes();
  }

  int block_bits;
  NodeTable nodes;
  RelationshipTable relationships;
  Properties node_properties;
  Properties relationship_properties;  // complete, or without any values
  std::shared_ptr<const graph::GraphStatistics> statistics;
  uint64_t edits_since_statistics = 0;
};

using ImageRef = std::shared_ptr<const GraphImage>;

}  // namespace graphdb::image
