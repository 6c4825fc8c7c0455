#include "core/storage/image/graph_image.h"

#include <optional>

namespace graphdb::image {

Number GraphImage::Find(ElementId id) const {
  const Number node = nodes.Find(id);
  return node == kNoNumber || nodes.SetOf(node) == kDeleted ? kNoNumber : node;
}

Number GraphImage::Find(const graph::Relationship& relationship) const {
  const std::optional<TypeNumber> type = relationships.FindType(relationship.type);
  const Number start = Find(relationship.start);
  if (!type.has_value() || start == kNoNumber) return kNoNumber;
  return relationships.Find(*type, start, Find(relationship.end), relationship.id);
}

graph::Node GraphImage::NodeAt(Number node) const {
  const LabelSet& set = nodes.set(nodes.SetOf(node));
  return {nodes.IdOf(node), set.labels, node_properties.All(node, set.columns)};
}

graph::Relationship GraphImage::RelationshipAt(Number number, bool with_properties) const {
  const RelationshipType& type = relationships.type(relationships.TypeOf(number));
  graph::Relationship whole{relationships.IdOf(number),
                            type.name,
                            nodes.IdOf(relationships.NodeOf(number, kStart)),
                            nodes.IdOf(relationships.NodeOf(number, kEnd)),
                            {}};
  if (!with_properties || !relationship_properties.complete()) return whole;
  whole.properties = relationship_properties.All(number, type.columns);
  return whole;
}

bool GraphImage::Lacks(const graph::ReadScope& wanted) const {
  return !scope.Covers({{}, wanted.types, wanted.relationship_properties}) ||
         node_properties.HasKeysBeyond(scope.keys, wanted.keys);
}

Footprint GraphImage::footprint() const {
  std::vector<const BlockTable*> tables;
  relationship_properties.AddTables(&tables);
  node_properties.AddTables(&tables);
  relationships.AddTables(&tables);
  nodes.AddTables(&tables);
  Footprint sum;
  for (const BlockTable* const table : tables) {
    const Footprint one = table->footprint();
    sum = {sum.heap + one.heap, sum.mapped + one.mapped, sum.fixed + one.fixed};
  }
  return sum;
}

std::vector<BlockTable*> GraphImage::EditTables(TableTest wanted) {
  std::vector<BlockTable*> tables;
  relationship_properties.EditTables(wanted, &tables);
  node_properties.EditTables(wanted, &tables);
  relationships.EditTables(wanted, &tables);
  nodes.EditTables(wanted, &tables);
  return tables;
}

}  // namespace graphdb::image
