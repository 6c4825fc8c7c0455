#include "core/cypher/builtin_procedures.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/cypher/functions.h"

namespace graphdb::cypher {
namespace {

constexpr BuiltinProcedure kProcedures[] = {
    // Tools choose their dialect by this row, so it names the release that GraphDB follows.
    {"dbms.components",
     "RETURN 'Neo4j Kernel' AS name, ['5.26.0'] AS versions, 'community' AS edition"},
    {"db.ping", "RETURN true AS success"},
    // CREATE INDEX returns only when the index is usable.
    {"db.awaitIndexes", "RETURN true AS done", 1, false},
    {"db.labels",
     "MATCH (n) WITH DISTINCT labels(n) AS labels UNWIND labels AS label "
     "RETURN DISTINCT label ORDER BY label"},
    {"db.relationshipTypes",
     "MATCH ()-[r]->() RETURN DISTINCT type(r) AS relationshipType ORDER BY relationshipType"},
    {"db.propertyKeys",
     "CALL () { MATCH (n) RETURN DISTINCT keys(n) AS keys "
     "UNION MATCH ()-[r]->() RETURN DISTINCT keys(r) AS keys } "
     "UNWIND keys AS propertyKey RETURN DISTINCT propertyKey ORDER BY propertyKey"},
    {"db.schema.visualization",
     "CALL db.labels() YIELD label WITH collect(label) AS labels "
     "CALL () { MATCH (a)-[r]->(b) WITH DISTINCT labels(a) AS a, type(r) AS r, labels(b) AS b "
     "UNWIND a AS from UNWIND b AS to WITH DISTINCT [from, r, to] AS link ORDER BY link "
     "RETURN collect(link) AS links } WITH graphdb.schemaGraph(labels, links) AS graph "
     "RETURN graph.nodes AS nodes, graph.relationships AS relationships",
     0, true, true},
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

const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name) {
  for (const BuiltinProcedure& procedure : kProcedures) {
    if (procedure.name == name) return &procedure;
  }
  return nullptr;
}

absl::Span<const FunctionSpec> ProcedureFunctions() { return kFunctions; }

}  // namespace graphdb::cypher
