// Functions of nodes, relationships, paths and maps.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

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

Result AsElementId(EvalContext& context, const Datum* args, size_t) {
  const auto converted = [](const Datum& id) {
    return id.is_integer() ? Datum::String(id.ToString()) : id;
  };
  if (!args[0].is_list()) return converted(args[0]);
  const DatumList& ids = args[0].list();
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, ids.size() * (sizeof(Datum) + kValueOverheadBytes)));
  DatumList texts;
  texts.reserve(ids.size());
  for (const Datum& id : ids) texts.push_back(converted(id));
  return Datum::List(std::move(texts));
}

Result Type(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_relationship()) return BadArgument("type()", args[0]);
  return Datum::String(args[0].relationship()->relationship.type);
}

Result Labels(EvalContext& context, const Datum* args, size_t) {
  return LabelsOf(context, args[0]);
}

Result Properties(EvalContext& context, const Datum* args, size_t) {
  return AllProperties(context, args[0]);
}

Result Keys(EvalContext& context, const Datum* args, size_t) { return AllKeys(context, args[0]); }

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
  return EndOf(context, *args[0].relationship(), /*start=*/true);
}

Result EndNode(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_relationship()) return BadArgument("endNode()", args[0]);
  return EndOf(context, *args[0].relationship(), /*start=*/false);
}

Result Exists(EvalContext&, const Datum* args, size_t) {
  return Datum::Boolean(!args[0].is_null());
}

constexpr FunctionSpec kSpecs[] = {
    {"Scalar", "id(input :: NODE | RELATIONSHIP) :: INTEGER", "The id of a node or relationship.",
     Id, kOnShards},
    {"Scalar", "elementId(input :: NODE | RELATIONSHIP) :: STRING",
     "The id of a node or relationship, as a string.", ElementIdText, kOnShards},
    {"", "graphdb.asElementId(ids :: ANY) :: ANY", "", AsElementId, kUnlisted},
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

absl::Span<const FunctionSpec> GraphFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
