// GraphImage: the graph as of one timestamp, in the form that queries work on: numbered
// nodes, packed adjacency lists and typed property columns (docs/internals/read-cache.md).
//
// It is derived from the shards. An image does not change: ImageEditor makes the
// next one, which shares all blocks that have not changed.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/graph/element.h"
#include "core/graph/read_scope.h"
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
  // Whether a load of `wanted` would add anything.
  bool Lacks(const graph::ReadScope& wanted) const;
  Footprint footprint() const;

  // Unshares the tables that pass the test. Those that statements read at random come last.
  std::vector<BlockTable*> EditTables(TableTest wanted);
  void Transfer(Archive& archive) {
    archive(scope.keys.all, scope.keys.names, scope.types.all, scope.types.names,
            scope.relationship_properties, nodes, relationships, node_properties,
            relationship_properties);
  }

  int block_bits;
  graph::ReadScope scope = graph::ReadScope::All();  // what has been loaded
  bool lacked_space = false;                         // columns have been dropped for that reason
  NodeTable nodes;
  RelationshipTable relationships;
  Properties node_properties;
  Properties relationship_properties;  // complete, or without any values
  std::shared_ptr<const graph::GraphStatistics> statistics;
  uint64_t edits_since_statistics = 0;
};

using ImageRef = std::shared_ptr<const GraphImage>;

}  // namespace graphdb::image
