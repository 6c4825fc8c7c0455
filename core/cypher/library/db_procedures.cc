// The procedures in db and dbms.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/server_rows.h"
#include "core/cypher/library/survey.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cypher {
namespace library {
namespace {

// No statement may run for so long.
constexpr double kAwaitSecondsMax = 1e6;

absl::Status NotHere() { return NotSupported(kNoOffset, "this procedure in this context"); }

// Scripts for old releases of Neo4j pass the seconds as a string.
template <bool kOfOne>
Task<absl::Status> Await(ProcedureCall& call) {
  if (call.options().schema == nullptr) co_return NotHere();
  const Datum& given = call[kOfOne ? 1 : 0];
  double seconds = given.is_number() ? given.number() : 0;
  if ((given.is_string() && !absl::SimpleAtod(given.string(), &seconds)) || std::isnan(seconds)) {
    co_return RuntimeError(
        "TypeError", "InvalidArgumentType",
        absl::StrCat(call.name(), " takes a number of seconds, not ", WithArticle(given.kind())));
  }
  const Duration timeout = Duration::Milliseconds(
      static_cast<int64_t>(std::clamp(seconds, 0.0, kAwaitSecondsMax) * 1000));
  std::optional<std::string> name;
  if (kOfOne) name = call[0].string();
  co_return co_await call.options().schema->Await(std::move(name), timeout);
}

DatumMap VisualizedLabel(const ProcedureCall& call, const std::string& label) {
  std::vector<std::string> indexes;
  std::vector<std::string> constraints;
  for (const graph::IndexDefinition& index : OnlineDefinitions(call)) {
    if (index.relationships || index.label != label || !index.more_labels.empty()) continue;
    if (index.is_constraint()) {
      constraints.push_back(graph::Describe(index));
    } else {
      indexes.push_back(absl::StrJoin(index.properties, ","));
    }
  }
  return {{"name", Text(label)}, {"indexes", Texts(indexes)}, {"constraints", Texts(constraints)}};
}

Task<absl::Status> Visualize(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table labels,
                              co_await call.Query("CALL db.labels()"));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const ProcedureCall::Table links,
      co_await call.Query(
          "MATCH (a)-[r]->(b) WITH DISTINCT labels(a) AS a, type(r) AS r, labels(b) AS b "
          "UNWIND a AS from UNWIND b AS to RETURN DISTINCT from, r, to ORDER BY from, r, to"));
  DatumMap by_label;
  DatumList nodes;
  for (const DatumList& row : labels.rows) {
    const DatumMap properties = VisualizedLabel(call, row[0].string());
    GRAPHDB_CO_ASSIGN_OR_RETURN(by_label[row[0].string()],
                                VirtualNode(call.eval(), {row[0].string()}, properties));
    nodes.push_back(by_label[row[0].string()]);
  }
  DatumList relationships;
  for (const DatumList& link : links.rows) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        relationships.emplace_back(),
        VirtualRelationship(call.eval(), by_label[link[0].string()], link[1].string(),
                            {{"name", link[1]}}, by_label[link[2].string()]));
  }
  co_return call.Yield({Datum::List(std::move(nodes)), Datum::List(std::move(relationships))});
}

template <bool kOfNodes>
Task<absl::Status> TypeProperties(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ShapesByOwner shapes, co_await ReadAllShapes(call, kOfNodes));
  for (const auto& [owner, shape] : shapes) {
    DatumList head = {Text(TypeText(owner))};
    if (kOfNodes) head.push_back(Texts(owner));
    for (DatumList& row : PropertyRows(head, shape))
      GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(std::move(row)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Info(ProcedureCall& call) {
  const ServerInfo* const server = call.options().server;
  if (server == nullptr) co_return NotHere();
  co_return call.Yield({Text(server->database_id),
                        Text(call.options().on_system_database ? "system" : kDefaultDatabase),
                        Datum()});
}

// Every node accepts writes, which is what tools take a leader to do.
Task<absl::Status> Overview(ProcedureCall& call) {
  const ServerInfo* const server = call.options().server;
  if (server == nullptr) co_return NotHere();
  const Datum roles =
      Datum::Map({{std::string(kDefaultDatabase), Text("LEADER")}, {"system", Text("LEADER")}});
  for (const MemberInfo& member : server->members) {
    DatumList addresses;
    if (member.name == server->server_id && !server->address.empty())
      addresses.push_back(Text("bolt://" + server->address));
    if (!member.address.empty()) addresses.push_back(Text("grpc://" + member.address));
    GRAPHDB_CO_RETURN_IF_ERROR(
        call.Yield({Text(member.name), Datum::List(std::move(addresses)), roles, Datum::List({})}));
  }
  co_return absl::OkStatus();
}

constexpr BuiltinProcedure kDbProcedures[] = {
    {"db.awaitIndex(indexName :: STRING, timeOutSeconds = 300 :: INTEGER | FLOAT | STRING)",
     ProcedureMode::kRead,
     "Waits until an index is online. It fails after the time, or if the index is that of a "
     "constraint which is refused.",
     Await<true>, kAsksServer},
    {"db.awaitIndexes(timeOutSeconds = 300 :: INTEGER | FLOAT | STRING)", ProcedureMode::kRead,
     "As db.awaitIndex, for all indexes.", Await<false>, kAsksServer},
    {"db.create.setNodeVectorProperty(node :: NODE, key :: STRING, vector :: LIST<INTEGER | "
     "FLOAT>)",
     ProcedureMode::kWrite, "Sets a property to a list of floats.",
     "WITH $0 AS node SET node[$1] = toFloatList($2)"},
    {"db.create.setRelationshipVectorProperty(relationship :: RELATIONSHIP, key :: STRING, vector "
     ":: LIST<INTEGER | FLOAT>)",
     ProcedureMode::kWrite, "Sets a property to a list of floats.",
     "WITH $0 AS relationship SET relationship[$1] = toFloatList($2)"},
    {"db.create.setVectorProperty(node :: NODE, key :: STRING, vector :: LIST<INTEGER | FLOAT>) :: "
     "(node :: NODE)",
     ProcedureMode::kWrite, "Sets a property to a list of floats.",
     "WITH $0 AS node SET node[$1] = toFloatList($2) RETURN node"},
    {"db.info() :: (id :: STRING, name :: STRING, creationDate :: STRING)", ProcedureMode::kRead,
     "Identifies the database. The date is null, because it is not recorded.", Info,
     kAsksServer | kOnSystem},
    {"db.labels() :: (label :: STRING)", ProcedureMode::kRead,
     "Lists the labels in use. It reads all nodes.",
     "MATCH (n) WITH DISTINCT labels(n) AS labels UNWIND labels AS label RETURN DISTINCT label "
     "ORDER BY label",
     kRepeatable},
    {"db.ping() :: (success :: BOOLEAN)", ProcedureMode::kRead, "Shows that the database answers.",
     "RETURN true", kRepeatable | kOnSystem},
    {"db.propertyKeys() :: (propertyKey :: STRING)", ProcedureMode::kRead,
     "Lists the property keys in use. It reads the whole graph.",
     "CALL () { MATCH (n) RETURN DISTINCT keys(n) AS keys UNION MATCH ()-[r]->() RETURN DISTINCT "
     "keys(r) AS keys } UNWIND keys AS propertyKey RETURN DISTINCT propertyKey ORDER BY "
     "propertyKey",
     kRepeatable},
    {"db.relationshipTypes() :: (relationshipType :: STRING)", ProcedureMode::kRead,
     "Lists the relationship types in use. It reads all relationships.",
     "MATCH ()-[r]->() WITH type(r) AS type, count(*) AS count RETURN type ORDER BY type",
     kRepeatable},
    {"db.resampleIndex(indexName :: STRING)", ProcedureMode::kRead,
     "Does nothing, because the planner's counts are always current.", "FINISH", kRepeatable},
    {"db.resampleOutdatedIndexes()", ProcedureMode::kRead, "The same as db.resampleIndex.",
     "FINISH", kRepeatable},
    {"db.schema.nodeTypeProperties() :: (nodeType :: STRING, nodeLabels :: LIST<STRING>, "
     "propertyName :: STRING, propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN)",
     ProcedureMode::kRead,
     "Lists the properties of each combination of labels. It reads all nodes.",
     TypeProperties<true>, kRepeatable},
    {"db.schema.relTypeProperties() :: (relType :: STRING, propertyName :: STRING, propertyTypes "
     ":: LIST<STRING>, mandatory :: BOOLEAN)",
     ProcedureMode::kRead,
     "Lists the properties of each relationship type. It reads all relationships.",
     TypeProperties<false>, kRepeatable},
    {"db.schema.visualization() :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)",
     ProcedureMode::kRead,
     "Returns a virtual node for each label, and the types that connect them. It reads the whole "
     "graph.",
     Visualize, kYieldsVirtual},
    {"dbms.cluster.overview() :: (id :: STRING, addresses :: LIST<STRING>, databases :: MAP, "
     "groups :: LIST<STRING>)",
     ProcedureMode::kDbms,
     "Lists the nodes of the cluster. Each is shown as a leader, because each accepts writes.",
     Overview, kAsksServer},
    // Tools choose their dialect by this row, so it names the release that GraphDB follows.
    {"dbms.components() :: (name :: STRING, versions :: LIST<STRING>, edition :: STRING)",
     ProcedureMode::kDbms, "Names the release of Neo4j whose dialect tools should use.",
     "RETURN 'Neo4j Kernel', ['5.26.0'], 'community'", kRepeatable},
    {"dbms.info() :: (id :: STRING, name :: STRING, creationDate :: STRING)", ProcedureMode::kDbms,
     "As db.info on the database system.",
     "CALL db.info() YIELD id, creationDate RETURN id, 'system', creationDate", kAsksServer},
    {"dbms.listConfig(searchString = \"\" :: STRING) :: (name :: STRING, description :: STRING, "
     "value :: STRING, dynamic :: BOOLEAN)",
     ProcedureMode::kDbms, "Lists the settings of SHOW SETTINGS whose names contain a text.",
     "SHOW SETTINGS YIELD name, description, value, isDynamic WHERE toLower(name) CONTAINS "
     "toLower($0) RETURN name, description, value, isDynamic",
     kAsksServer},
    {"dbms.showCurrentUser() :: (username :: STRING, roles :: LIST<STRING>, flags :: LIST<STRING>)",
     ProcedureMode::kDbms, "Shows the user who has logged in.",
     "SHOW CURRENT USER YIELD user, roles RETURN user, roles, []", kAsksServer},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> DbProcedures() { return library::kDbProcedures; }

}  // namespace graphdb::cypher
