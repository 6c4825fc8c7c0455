#include "core/cypher/builtin_procedures.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/cypher/functions.h"

namespace graphdb::cypher {
namespace {

constexpr BuiltinField kTimeout = {"timeOutSeconds", "INTEGER", "300"};
constexpr BuiltinField kAwaitIndexArguments[] = {{"indexName", "STRING"}, kTimeout};
constexpr BuiltinField kAwaitIndexesArguments[] = {kTimeout};
constexpr BuiltinField kLabelResults[] = {{"label", "STRING"}};
constexpr BuiltinField kPingResults[] = {{"success", "BOOLEAN"}};
constexpr BuiltinField kKeyResults[] = {{"propertyKey", "STRING"}};
constexpr BuiltinField kTypeResults[] = {{"relationshipType", "STRING"}};
constexpr BuiltinField kGraphResults[] = {{"nodes", "LIST<NODE>"},
                                          {"relationships", "LIST<RELATIONSHIP>"}};
constexpr BuiltinField kComponentResults[] = {
    {"name", "STRING"}, {"versions", "LIST<STRING>"}, {"edition", "STRING"}};
constexpr BuiltinField kUserResults[] = {
    {"username", "STRING"}, {"roles", "LIST<STRING>"}, {"flags", "LIST<STRING>"}};

constexpr BuiltinProcedure kProcedures[] = {
    {.name = "db.awaitIndex",
     .description = "Waits until an index is online.",
     .arguments = kAwaitIndexArguments,
     .of_graph = true},
    {.name = "db.awaitIndexes",
     .description = "Waits until all indexes are online.",
     .arguments = kAwaitIndexesArguments,
     .of_graph = true},
    {.name = "db.labels",
     .description = "Lists the labels in use.",
     .results = kLabelResults,
     .query = "MATCH (n) WITH DISTINCT labels(n) AS labels UNWIND labels AS label "
              "RETURN DISTINCT label ORDER BY label",
     .of_graph = true},
    {.name = "db.ping",
     .description = "Shows that the database answers.",
     .results = kPingResults,
     .query = "RETURN true AS success"},
    {.name = "db.propertyKeys",
     .description = "Lists the property keys in use.",
     .results = kKeyResults,
     .query = "CALL () { MATCH (n) RETURN DISTINCT keys(n) AS keys "
              "UNION MATCH ()-[r]->() RETURN DISTINCT keys(r) AS keys } "
              "UNWIND keys AS propertyKey RETURN DISTINCT propertyKey ORDER BY propertyKey",
     .of_graph = true},
    {.name = "db.relationshipTypes",
     .description = "Lists the relationship types in use.",
     .results = kTypeResults,
     .query = "MATCH ()-[r]->() RETURN DISTINCT type(r) AS relationshipType "
              "ORDER BY relationshipType",
     .of_graph = true},
    {.name = "db.schema.visualization",
     .description = "Returns a virtual node for each label, and the types that connect them.",
     .results = kGraphResults,
     .query =
         "CALL db.labels() YIELD label WITH collect(label) AS labels "
         "CALL () { MATCH (a)-[r]->(b) WITH DISTINCT labels(a) AS a, type(r) AS r, labels(b) AS b "
         "UNWIND a AS from UNWIND b AS to WITH DISTINCT [from, r, to] AS link ORDER BY link "
         "RETURN collect(link) AS links } WITH graphdb.schemaGraph(labels, links) AS graph "
         "RETURN graph.nodes AS nodes, graph.relationships AS relationships",
     .of_graph = true,
     .makes_elements = true},
    // Tools choose their dialect by this row, so it names the release that GraphDB follows.
    {.name = "dbms.components",
     .description = "Names the release of Neo4j whose dialect tools should use.",
     .results = kComponentResults,
     .query = "RETURN 'Neo4j Kernel' AS name, ['5.26.0'] AS versions, 'community' AS edition"},
    {.name = "dbms.showCurrentUser",
     .description = "Shows the user who has logged in.",
     .results = kUserResults,
     .query = "SHOW CURRENT USER YIELD user, roles RETURN user AS username, roles, [] AS flags"},
};

// One node per label and one relationship per [label, type, label]. Their ids are negative.
absl::StatusOr<Datum> SchemaGraph(EvalContext&, const Datum* args, size_t) {
  uint64_t id = 0;
  std::map<std::string, ElementId> ids;
  DatumList nodes;
  for (const Datum& label : args[0].list()) {
    auto record = std::make_shared<NodeRecord>();
    record->node.id = ids[label.string()] = ElementId(--id);
    record->node.labels = {label.string()};
    record->node.properties = {{"name", graph::Value::String(label.string())},
                               {"indexes", graph::Value::List({})},
                               {"constraints", graph::Value::List({})}};
    nodes.push_back(Datum::Node(std::move(record)));
  }
  DatumList relationships;
  for (const Datum& link : args[1].list()) {
    const std::string& type = link.list()[1].string();
    auto record = std::make_shared<RelationshipRecord>();
    record->relationship = {RelationshipId(--id),
                            type,
                            ids[link.list()[0].string()],
                            ids[link.list()[2].string()],
                            {{"name", graph::Value::String(type)}}};
    relationships.push_back(Datum::Relationship(std::move(record)));
  }
  return Datum::Map({{"nodes", Datum::List(std::move(nodes))},
                     {"relationships", Datum::List(std::move(relationships))}});
}

constexpr FunctionSpec kFunctions[] = {{.name = "graphdb.schemagraph",
                                        .args_min = 2,
                                        .args_max = 2,
                                        .result = TypeOf(kMapBit),
                                        .body = SchemaGraph,
                                        .on_shards = false,
                                        .internal = true}};

}  // namespace

absl::Span<const BuiltinProcedure> BuiltinProcedures() { return kProcedures; }

const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name) {
  for (const BuiltinProcedure& procedure : kProcedures) {
    if (procedure.name == name) return &procedure;
  }
  return nullptr;
}

absl::Span<const FunctionSpec> ProcedureFunctions() { return kFunctions; }

}  // namespace graphdb::cypher
