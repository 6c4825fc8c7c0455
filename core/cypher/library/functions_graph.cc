// Functions of nodes, relationships, paths and maps.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/value/error.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

// `room` receives a node that is read from the image.
absl::StatusOr<const graph::Node*> WholeNode(EvalContext& context, const NodeRef& node,
                                             graph::Node* room) {
  if (node->deleted) return DeletedError("node");
  if (node->fetched) return &node->node;
  const std::optional<uint32_t> number = NumberInImage(context, *node);
  if (!number.has_value() || !context.image->node_properties.complete()) {
    return NeedsFetch(context, node);
  }
  *room = context.image->NodeAt(*number);
  return room;
}

Result Id(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_node()) {
    return Datum::Integer(static_cast<int64_t>(args[0].node()->node.id.value()));
  }
  if (args[0].is_relationship()) {
    return Datum::Integer(static_cast<int64_t>(args[0].relationship()->relationship.id.value()));
  }
  return BadArgument("id()", args[0]);
}

// The name of an element for drivers that know version 5 of Bolt: a string.
Result ElementIdText(EvalContext& context, const Datum* args, size_t count) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum id, Id(context, args, count));
  return Datum::String(id.ToString());
}

Result Labels(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_node()) return BadArgument("labels()", args[0]);
  const NodeRef& node = args[0].node();
  const std::optional<uint32_t> number = NumberInImage(context, *node);
  if (node->deleted) return DeletedError("node");
  if (!node->fetched && !number.has_value()) return NeedsFetch(context, node);
  const std::vector<std::string>& names =
      node->fetched ? node->node.labels
                    : context.image->nodes.set(context.image->nodes.SetOf(*number)).labels;
  DatumList labels;
  for (const std::string& label : names) labels.push_back(Datum::String(label));
  return Datum::List(std::move(labels));
}

Result Type(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_relationship()) return BadArgument("type()", args[0]);
  return Datum::String(args[0].relationship()->relationship.type);
}

absl::StatusOr<const graph::PropertyMap*> PropertiesOf(EvalContext& context, const Datum& element,
                                                       graph::Node* room) {
  if (element.is_node()) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node* node, WholeNode(context, element.node(), room));
    return &node->properties;
  }
  if (element.relationship()->deleted) return DeletedError("relationship");
  return &element.relationship()->relationship.properties;
}

Result Properties(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_map()) return args[0];
  if (!args[0].is_node() && !args[0].is_relationship()) {
    return BadArgument("properties()", args[0]);
  }
  graph::Node room;
  GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap* properties,
                           PropertiesOf(context, args[0], &room));
  DatumMap map;
  for (const auto& [key, value] : *properties) {
    GRAPHDB_ASSIGN_OR_RETURN(map[key], CopyOf(context, value));
  }
  return Datum::Map(std::move(map));
}

Result Keys(EvalContext& context, const Datum* args, size_t) {
  DatumList keys;
  if (args[0].is_map()) {
    for (const auto& [key, value] : args[0].map()) keys.push_back(Datum::String(key));
  } else if (args[0].is_node() || args[0].is_relationship()) {
    graph::Node room;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap* properties,
                             PropertiesOf(context, args[0], &room));
    for (const auto& [key, value] : *properties) keys.push_back(Datum::String(key));
  } else {
    return BadArgument("keys()", args[0]);
  }
  Datum list = Datum::List(std::move(keys));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, list.MemoryBytes()));
  return list;
}

Result Length(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_path()) return BadArgument("length()", args[0]);
  return Datum::Integer(static_cast<int64_t>(args[0].path().relationships.size()));
}

Result Nodes(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_path()) return BadArgument("nodes()", args[0]);
  DatumList nodes;
  for (const NodeRef& node : args[0].path().nodes) nodes.push_back(Datum::Node(node));
  return Datum::List(std::move(nodes));
}

Result Relationships(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_path()) return BadArgument("relationships()", args[0]);
  DatumList relationships;
  for (const RelationshipRef& relationship : args[0].path().relationships) {
    relationships.push_back(Datum::Relationship(relationship));
  }
  return Datum::List(std::move(relationships));
}

Result StartNode(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_relationship()) return BadArgument("startNode()", args[0]);
  const ElementId id = args[0].relationship()->relationship.start;
  return Datum::Node(context.unfetched(context.owner, id));
}

Result EndNode(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_relationship()) return BadArgument("endNode()", args[0]);
  const ElementId id = args[0].relationship()->relationship.end;
  return Datum::Node(context.unfetched(context.owner, id));
}

Result Exists(EvalContext&, const Datum* args, size_t) {
  return Datum::Boolean(!args[0].is_null());
}

constexpr FunctionSpec kSpecs[] = {
    {"Scalar", "id(input :: NODE | RELATIONSHIP) :: INTEGER", "The id of a node or relationship.",
     Id, kOnShards},
    {"Scalar", "elementId(input :: NODE | RELATIONSHIP) :: STRING",
     "The id of a node or relationship, as a string.", ElementIdText, kOnShards},
    {"List", "labels(input :: NODE) :: LIST<STRING>", "The labels of a node.", Labels, kOnShards},
    {"Scalar", "type(input :: RELATIONSHIP) :: STRING", "The type of a relationship.", Type,
     kOnShards},
    {"Scalar", "properties(input :: NODE | RELATIONSHIP | MAP) :: MAP",
     "The properties of a node or relationship, as a map.", Properties, kOnShards},
    {"List", "keys(input :: NODE | RELATIONSHIP | MAP) :: LIST<STRING>",
     "The keys of a map, node or relationship.", Keys, kOnShards},
    {"Scalar", "length(input :: PATH) :: INTEGER", "The number of relationships of a path.", Length,
     kOnShards},
    {"List", "nodes(input :: PATH) :: LIST<NODE>", "The nodes of a path.", Nodes, kOnShards},
    {"List", "relationships(input :: PATH) :: LIST<RELATIONSHIP>", "The relationships of a path.",
     Relationships, kOnShards},
    {"List", "rels(input :: PATH) :: LIST<RELATIONSHIP>", "The relationships of a path.",
     Relationships, kOnShards},
    {"Scalar", "startNode(input :: RELATIONSHIP) :: NODE",
     "The node at which a relationship starts.", StartNode, kOnShards},
    {"Scalar", "endNode(input :: RELATIONSHIP) :: NODE", "The node at which a relationship ends.",
     EndNode, kOnShards},
    {"Predicate", "exists(input :: ANY) :: BOOLEAN",
     "Whether a pattern matches, or a value is not null.", Exists, kOnShards | kTakesNull},
};

}  // namespace

Result LabelsOf(EvalContext& context, const Datum& node) { return Labels(context, &node, 1); }

Result AllProperties(EvalContext& context, const Datum& value) {
  return Properties(context, &value, 1);
}

absl::Span<const FunctionSpec> GraphFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
