// APOC's functions of nodes, relationships and paths, and of the types of values.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/relationship_filter.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

// The names of a kind in apoc.meta and in db.schema.
struct KindNames {
  absl::string_view apoc;
  absl::string_view stored;
};

KindNames NamesOf(const Datum& value) {
  constexpr KindNames kKinds[] = {{"NULL", "Null"},     {"BOOLEAN", "Boolean"},
                                  {"INTEGER", "Long"},  {"FLOAT", "Double"},
                                  {"STRING", "String"}, {"BYTE[]", "ByteArray"},
                                  {"LIST", "List"},     {"MAP", "Map"},
                                  {"NODE", "Node"},     {"RELATIONSHIP", "Relationship"},
                                  {"PATH", "Path"},     {},
                                  {"POINT", "Point"}};
  constexpr KindNames kTemporals[] = {{},
                                      {"DATE", "Date"},
                                      {"LOCAL_TIME", "LocalTime"},
                                      {"TIME", "Time"},
                                      {"LOCAL_DATE_TIME", "LocalDateTime"},
                                      {"DATE_TIME", "DateTime"},
                                      {"DURATION", "Duration"}};
  return value.is_temporal() ? kTemporals[static_cast<size_t>(value.temporal().kind)]
                             : kKinds[static_cast<size_t>(value.kind())];
}

std::string TypeOfValue(const Datum& value) {
  if (!value.is_list()) return std::string(NamesOf(value).apoc);
  const DatumList& items = value.list();
  const auto is_alike = [&items](const Datum& item) {
    return NamesOf(item).apoc == NamesOf(items[0]).apoc;
  };
  const bool alike = !items.empty() && std::all_of(items.begin(), items.end(), is_alike);
  return absl::StrCat("LIST OF ", alike ? NamesOf(items[0]).apoc : "ANY");
}

Result Type(EvalContext&, const Datum* args, size_t) { return Text(TypeOfValue(args[0])); }
Result IsType(EvalContext&, const Datum* args, size_t) {
  return Datum::Boolean(absl::EqualsIgnoreCase(TypeOfValue(args[0]), args[1].string()));
}

Result Types(EvalContext&, const Datum* args, size_t) {
  DatumMap types;
  if (args[0].is_null()) return Datum::Map({});
  for (const auto& [key, value] : args[0].map()) types[key] = Text(TypeOfValue(value));
  return Datum::Map(std::move(types));
}

// For each property, its key and both names of its type.
Result Shape(EvalContext&, const Datum* args, size_t) {
  DatumList shape;
  for (const auto& [key, value] : args[0].map()) {
    const KindNames names = NamesOf(value);
    std::string stored(names.stored);
    if (value.is_list())
      stored =
          absl::StrCat(value.list().empty() ? "String" : NamesOf(value.list()[0]).stored, "Array");
    shape.push_back(Datum::List({Text(key), Text(names.apoc), Text(stored)}));
  }
  return Datum::List(std::move(shape));
}

Result Property(EvalContext& context, const Datum* args, size_t) {
  return HasProperties(args[0]) ? PropertyOf(args[0], args[1].string(), context) : Datum();
}

Result Properties(EvalContext& context, const Datum* args, size_t) {
  if (!HasProperties(args[0])) return Datum();
  GRAPHDB_ASSIGN_OR_RETURN(Datum all, AllProperties(context, args[0]));
  if (args[1].is_null()) return all;
  const ValueSet keys(args[1].list());
  DatumMap map = all.map();
  std::erase_if(map, [&keys](const auto& entry) { return !keys.Contains(Text(entry.first)); });
  return Datum::Map(std::move(map));
}

Result LabelExists(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_relationship())
    return Datum::Boolean(args[0].relationship()->relationship.type == args[1].string());
  if (!args[0].is_node()) return Datum::Boolean(false);
  GRAPHDB_ASSIGN_OR_RETURN(const Datum labels, LabelsOf(context, args[0]));
  return Datum::Boolean(ValueSet(labels.list()).Contains(args[1]));
}

Result NodeLabels(EvalContext& context, const Datum* args, size_t) {
  return LabelsOf(context, args[0]);
}
Result RelationshipType(EvalContext&, const Datum* args, size_t) {
  return Text(args[0].relationship()->relationship.type);
}
Result Id(EvalContext&, const Datum* args, size_t) {
  return Count(args[0].is_node() ? args[0].node()->node.id.value()
                                 : args[0].relationship()->relationship.id.value());
}
Result PathElements(EvalContext&, const Datum* args, size_t) {
  return Datum::List(ElementsOf(args[0].path()));
}

Result NewNode(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> labels,
                           DynamicNames(Datum::List(ItemsOf(args[0]))));
  return VirtualNode(context, std::move(labels), args[1].map());
}

Result NewRelationship(EvalContext& context, const Datum* args, size_t) {
  return VirtualRelationship(context, args[0], args[1].string(), args[2].map(), args[3]);
}

Result Follows(EvalContext&, const Datum* args, size_t) {
  return Datum::Boolean(RelationshipFilter(args[2].string())
                            .Allows(args[0].relationship()->relationship, args[1].node()->node.id));
}

Result SlicePath(EvalContext&, const Datum* args, size_t) {
  const PathData& path = args[0].path();
  const int64_t hops = std::ssize(path.relationships);
  const int64_t first = std::clamp<int64_t>(args[1].integer(), 0, hops);
  const int64_t end = args[2].integer() == -1
                          ? hops
                          : first + std::clamp<int64_t>(args[2].integer(), 0, hops - first);
  return Datum::Path({{path.nodes.begin() + first, path.nodes.begin() + end + 1},
                      {path.relationships.begin() + first, path.relationships.begin() + end}});
}

Result CombinePaths(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_null() || args[1].is_null()) return args[args[0].is_null() ? 1 : 0];
  PathData path = args[0].path();
  const PathData& more = args[1].path();
  if (path.nodes.back()->node.id != more.nodes.front()->node.id)
    return InvalidArgument("apoc.path.combine", "the second path must start where the first ends");
  path.nodes.insert(path.nodes.end(), more.nodes.begin() + 1, more.nodes.end());
  path.relationships.insert(path.relationships.end(), more.relationships.begin(),
                            more.relationships.end());
  return Datum::Path(std::move(path));
}

// `result` is computed from `all`, the relationships of the first argument that match `pattern` and
// the filter in the second. The names of the variables cannot be those of the statement.
#define GRAPHDB_OF_RELATIONSHIPS(pattern, result)                                                  \
  "[`arguments ` IN [$0] | [`node ` IN [`arguments `[0]] WHERE `node ` IS NOT NULL | [`all ` IN [" \
  "[(`node `)" pattern                                                                             \
  "() WHERE graphdb.follows(`hop `, `node `, `arguments `[1]) | type(`hop `)]] | " result          \
  "][0]][0]][0]"

constexpr FunctionSpec kApocElementFunctions[] = {
    Apoc("apoc.any.properties(object :: ANY, keys = null :: LIST<STRING>) :: MAP",
         "The properties of a node, a relationship or a map, or only some of them.", Properties),
    Apoc("apoc.any.property(object :: ANY, key :: STRING) :: ANY",
         "One property of a node, a relationship or a map.", Property),
    Apoc("apoc.create.vNode(labels :: LIST<STRING> | NULL, props = {} :: MAP) :: NODE",
         "A node that is not stored.", NewNode, kMakesElements),
    Apoc("apoc.create.vRelationship(from :: NODE, relType :: STRING, props :: MAP, to :: NODE) :: "
         "RELATIONSHIP",
         "A relationship that is not stored.", NewRelationship, kMakesElements),
    Apoc("apoc.label.exists(node :: ANY, label :: STRING) :: BOOLEAN",
         "Whether a node has a label, or a relationship a type.", LabelExists),
    Apoc("apoc.meta.cypher.isType(value :: ANY, type :: STRING) :: BOOLEAN",
         "Whether apoc.meta.cypher.type() gives this name.", IsType),
    Apoc("apoc.meta.cypher.type(value :: ANY) :: STRING",
         "The name of a value's type, such as DATE_TIME or LIST OF STRING.", Type),
    Apoc("apoc.meta.cypher.types(props :: MAP | NULL) :: MAP",
         "The name of the type of each property.", Types),
    Apoc("apoc.node.id(node :: NODE) :: INTEGER", "The same as id().", Id),
    Apoc("apoc.node.labels(node :: NODE) :: LIST<STRING>", "The same as labels().", NodeLabels),
    Apoc("apoc.path.combine(path1 :: PATH | NULL, path2 :: PATH | NULL) :: PATH",
         "One path followed by another.", CombinePaths),
    Apoc("apoc.path.slice(path :: PATH, offset = 0 :: INTEGER, length = -1 :: INTEGER) :: PATH",
         "A part of a path.", SlicePath),
    Apoc("apoc.path.elements(path :: PATH) :: LIST<ANY>",
         "The nodes and relationships of a path in turn.", PathElements),
    Apoc("apoc.rel.id(rel :: RELATIONSHIP) :: INTEGER", "The same as id().", Id),
    Apoc("apoc.rel.type(rel :: RELATIONSHIP) :: STRING", "The same as type().", RelationshipType),
    Apoc("graphdb.follows(hop :: RELATIONSHIP, from :: NODE, relTypes = \"\" :: STRING) :: BOOLEAN",
         "", Follows, kUnlisted),
    Apoc("graphdb.shape(element :: MAP) :: LIST<ANY>", "", Shape, kUnlisted),
    Expanded("apoc.node.degree(node :: NODE, relTypes = \"\" :: STRING) :: INTEGER",
             "The number of a node's relationships that a filter such as KNOWS>|<LIKES allows.",
             GRAPHDB_OF_RELATIONSHIPS("-[`hop `]-", "size(`all `)")),
    Expanded("apoc.node.degree.in(node :: NODE, relTypes = \"\" :: STRING) :: INTEGER",
             "The number of a node's incoming relationships.",
             GRAPHDB_OF_RELATIONSHIPS("<-[`hop `]-", "size(`all `)")),
    Expanded("apoc.node.degree.out(node :: NODE, relTypes = \"\" :: STRING) :: INTEGER",
             "The number of a node's outgoing relationships.",
             GRAPHDB_OF_RELATIONSHIPS("-[`hop `]->", "size(`all `)")),
    Expanded("apoc.node.relationship.exists(node :: NODE, relTypes = \"\" :: STRING) :: BOOLEAN",
             "Whether a node has a relationship that the filter allows.",
             GRAPHDB_OF_RELATIONSHIPS("-[`hop `]-", "size(`all `) > 0")),
    Expanded(
        "apoc.node.relationship.types(node :: NODE, relTypes = \"\" :: STRING) :: LIST<STRING>",
        "The sorted types of a node's relationships.",
        GRAPHDB_OF_RELATIONSHIPS("-[`hop `]-", "apoc.coll.sort(apoc.coll.toSet(`all `))")),
    Expanded(
        "apoc.nodes.connected(start :: NODE, end :: NODE, types = \"\" :: STRING) :: BOOLEAN",
        "Whether a relationship that the filter allows connects two nodes, or they are the same.",
        "coalesce([`arguments ` IN [$0] | [`node ` IN [`arguments `[0]] WHERE `node ` IS NOT NULL "
        "| `node ` = `arguments `[1] OR "
        "size([(`node `)-[`hop `]-(`other `) WHERE `other ` = `arguments `[1] AND "
        "graphdb.follows(`hop `, `node `, `arguments `[2]) | 1]) > 0][0]][0], false)"),
    Expanded("apoc.create.uuid() :: STRING", "The same as randomUUID().", "randomUUID()"),
};

#undef GRAPHDB_OF_RELATIONSHIPS

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocElementFunctions() { return library::kApocElementFunctions; }

}  // namespace graphdb::cypher
