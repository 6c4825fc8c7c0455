// apoc.create, apoc.merge and apoc.atomic: writes whose labels, types and keys are values.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/elements.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/survey.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

Task<absl::Status> YieldRows(ProcedureCall& call, txn::AsyncOr<Table> query) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(Table table, co_await std::move(query));
  for (DatumList& row : table.rows) GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(std::move(row)));
  co_return absl::OkStatus();
}

Datum MapOrEmpty(const Datum& map) { return map.is_null() ? Datum::Map(DatumMap()) : map; }

constexpr char kAddLabels[] = "SET e:$($1)";
constexpr char kRemoveLabels[] = "REMOVE e:$($1)";
constexpr char kSetLabels[] = "REMOVE e:$([label IN labels(e) WHERE NOT label IN $1]) SET e:$($1)";
constexpr char kSetProperty[] = "SET e[$1] = $2";
constexpr char kSetProperties[] = "SET e += apoc.map.fromLists($1, $2)";
constexpr char kRemoveProperties[] = "FOREACH (key IN $1 | REMOVE e[key])";

// Applies clauses to each element `e` that the first of kArguments arguments names.
template <bool kOfNodes, const char* kClauses, size_t kArguments>
Task<absl::Status> Change(ProcedureCall& call) {
  DatumList values;
  for (size_t i = 0; i < kArguments; ++i) values.push_back(call[i]);
  txn::AsyncOr<Datum> elements = kOfNodes ? NodesOf(call, call[0]) : RelationshipsOf(call, call[0]);
  GRAPHDB_CO_ASSIGN_OR_RETURN(values[0], co_await std::move(elements));
  co_return co_await YieldRows(
      call, call.Run(absl::StrCat("UNWIND $0 AS e ", kClauses, " RETURN e"), std::move(values)));
}

// The keys are written into the pattern, so that the planner finds their index.
std::string KeysOf(const Datum& identifying) {
  std::string text;
  for (const auto& [key, value] : identifying.map()) {
    const std::string name = QuoteIdentifier(key);
    absl::StrAppend(&text, text.empty() ? " {" : ", ", name, ": $0.", name);
  }
  return text.empty() ? text : text + "}";
}

constexpr absl::string_view kMergeTail = " ON CREATE SET e += $1 ON MATCH SET e += $2 RETURN e";

Task<absl::Status> MergeNode(ProcedureCall& call) {
  if (call[1].map().empty())
    co_return InvalidArgument(call.name(), "identProps needs at least one property");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::string> labels,
                              DynamicNames(Datum::List(ItemsOf(call[0]))));
  std::string text = absl::StrCat("MERGE (e", TypeText(labels), KeysOf(call[1]), ")", kMergeTail);
  co_return co_await YieldRows(call, call.Query(std::move(text), call[1], call[2], call[3]));
}

Task<absl::Status> MergeRelationship(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::string> type, DynamicNames(call[1]));
  const Datum identifying = MapOrEmpty(call[2]);
  const Datum on_create = MapOrEmpty(call[3]);
  std::string text = absl::StrCat("WITH $3 AS a, $4 AS b MERGE (a)-[e", TypeText(type),
                                  KeysOf(identifying), "]->(b)", kMergeTail);
  co_return co_await YieldRows(
      call, call.Query(std::move(text), identifying, on_create, call[5], call[0], call[4]));
}

Task<absl::Status> NewVirtualNode(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::string> labels,
                              DynamicNames(Datum::List(ItemsOf(call[0]))));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      Datum node, VirtualNode(call.eval(), std::move(labels), MapOrEmpty(call[1]).map()));
  co_return call.Yield(DatumList(1, node));
}

Task<absl::Status> NewVirtualRelationship(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(Datum made,
                              VirtualRelationship(call.eval(), call[0], call[1].string(),
                                                  MapOrEmpty(call[2]).map(), call[3]));
  co_return call.Yield(DatumList(1, made));
}

Task<absl::Status> DeleteNodes(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum nodes, co_await NodesOf(call, call[0]));
  co_return co_await YieldRows(
      call, call.Query("UNWIND $0 AS n WITH DISTINCT n DETACH DELETE n RETURN count(*)", nodes));
}

constexpr char kAtomicSum[] = "old + $2";
constexpr char kAtomicDifference[] = "old - $2";
constexpr char kAtomicText[] = "coalesce(toStringOrNull(old), old) || $2";

template <const char* kValue>
Task<absl::Status> UpdateProperty(ProcedureCall& call) {
  std::string text = absl::StrCat("WITH $0 AS e WITH e, e[$1] AS old SET e[$1] = ", kValue,
                                  " RETURN e, $1, old, e[$1]");
  GRAPHDB_CO_ASSIGN_OR_RETURN(Table table,
                              co_await call.Query(std::move(text), call[0], call[1], call[2]));
  if (table.rows[0][2].is_null()) {
    call.Warn({"ProcedurePropertyMissing", "A procedure has not found a property",
               absl::StrCat(call.name(), " has changed nothing, because the property '",
                            call[1].string(), "' is missing; give it a first value with SET")});
  }
  co_return call.Yield(std::move(table.rows[0]));
}

#define GRAPHDB_ATOMIC(name, argument, description, value)                                    \
  {"apoc.atomic." name "(container :: NODE | RELATIONSHIP, propertyName :: STRING, " argument \
   ", retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: "   \
   "ANY, newValue :: ANY)",                                                                   \
   ProcedureMode::kWrite, description, UpdateProperty<value>}

constexpr BuiltinProcedure kApocCreateProcedures[] = {
    GRAPHDB_ATOMIC("add", "number :: INTEGER | FLOAT", "Adds to a property.", kAtomicSum),
    GRAPHDB_ATOMIC("concat", "string :: STRING", "Appends to a property.", kAtomicText),
    GRAPHDB_ATOMIC("subtract", "number :: INTEGER | FLOAT", "Subtracts from a property.",
                   kAtomicDifference),
    {"apoc.create.addLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)",
     ProcedureMode::kWrite, "Adds labels to nodes, which may be given by their ids.",
     Change<true, kAddLabels, 2>},
    {"apoc.create.node(labels :: LIST<STRING> | NULL, props :: MAP | NULL) :: (node :: NODE)",
     ProcedureMode::kWrite, "Creates a node.",
     "CREATE (n:$(coalesce($0, []))) SET n = $1 RETURN n"},
    {"apoc.create.nodes(labels :: LIST<STRING> | NULL, props :: LIST<MAP>) :: (node :: NODE)",
     ProcedureMode::kWrite, "Creates a node for each map.",
     "UNWIND $1 AS properties CREATE (n:$(coalesce($0, []))) SET n = properties RETURN n"},
    {"apoc.create.relationship(from :: NODE, relType :: STRING, props :: MAP | NULL, to :: NODE) "
     ":: (rel :: RELATIONSHIP)",
     ProcedureMode::kWrite, "Creates a relationship.",
     "WITH $0 AS a, $3 AS b CREATE (a)-[r:$($1)]->(b) SET r = $2 RETURN r"},
    {"apoc.create.removeLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)",
     ProcedureMode::kWrite, "Removes labels from nodes.", Change<true, kRemoveLabels, 2>},
    {"apoc.create.removeProperties(nodes :: ANY, keys :: LIST<STRING>) :: (node :: NODE)",
     ProcedureMode::kWrite, "Removes properties from nodes.", Change<true, kRemoveProperties, 2>},
    {"apoc.create.removeRelProperties(rels :: ANY, keys :: LIST<STRING>) :: (rel :: RELATIONSHIP)",
     ProcedureMode::kWrite, "Removes properties from relationships.",
     Change<false, kRemoveProperties, 2>},
    {"apoc.create.setLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)",
     ProcedureMode::kWrite, "Replaces the labels of nodes.", Change<true, kSetLabels, 2>},
    {"apoc.create.setProperties(nodes :: ANY, keys :: LIST<STRING>, values :: LIST<ANY>) :: (node "
     ":: NODE)",
     ProcedureMode::kWrite, "Sets properties of nodes.", Change<true, kSetProperties, 3>},
    {"apoc.create.setProperty(nodes :: ANY, key :: STRING, value :: ANY) :: (node :: NODE)",
     ProcedureMode::kWrite, "Sets a property of nodes.", Change<true, kSetProperty, 3>},
    {"apoc.create.setRelProperties(rels :: ANY, keys :: LIST<STRING>, values :: LIST<ANY>) :: (rel "
     ":: RELATIONSHIP)",
     ProcedureMode::kWrite, "Sets properties of relationships.", Change<false, kSetProperties, 3>},
    {"apoc.create.setRelProperty(rels :: ANY, key :: STRING, value :: ANY) :: (rel :: "
     "RELATIONSHIP)",
     ProcedureMode::kWrite, "Sets a property of relationships.", Change<false, kSetProperty, 3>},
    {"apoc.create.uuids(count :: INTEGER) :: (row :: INTEGER, uuid :: STRING)",
     ProcedureMode::kRead, "Yields random UUIDs.",
     "UNWIND range(1, $0) AS row RETURN row - 1, randomUUID()"},
    {"apoc.create.vNode(labels :: LIST<STRING> | NULL, props :: MAP | NULL) :: (node :: NODE)",
     ProcedureMode::kRead, "Yields a node that is not stored.", NewVirtualNode, kYieldsVirtual},
    {"apoc.create.vRelationship(from :: NODE, relType :: STRING, props :: MAP | NULL, to :: NODE) "
     ":: (rel "
     ":: RELATIONSHIP)",
     ProcedureMode::kRead, "Yields a relationship that is not stored.", NewVirtualRelationship,
     kYieldsVirtual},
    {"apoc.merge.node(labels :: LIST<STRING> | NULL, identProps :: MAP, onCreateProps = {} :: MAP, "
     "onMatchProps = {} :: MAP) :: (node :: NODE)",
     ProcedureMode::kWrite, "As MERGE of a node.", MergeNode},
    {"apoc.merge.node.eager(labels :: LIST<STRING> | NULL, identProps :: MAP, onCreateProps = {} "
     ":: MAP, "
     "onMatchProps = {} :: MAP) :: (node :: NODE)",
     ProcedureMode::kWrite, "The same as apoc.merge.node.", MergeNode},
    {"apoc.merge.relationship(startNode :: NODE, relType :: STRING, identProps :: MAP | NULL, "
     "onCreateProps :: MAP | NULL, endNode :: NODE, onMatchProps = {} :: MAP) :: (rel :: "
     "RELATIONSHIP)",
     ProcedureMode::kWrite, "As MERGE of a relationship between two nodes.", MergeRelationship},
    {"apoc.merge.relationship.eager(startNode :: NODE, relType :: STRING, identProps :: MAP | "
     "NULL, onCreateProps :: MAP | NULL, endNode :: NODE, onMatchProps = {} :: MAP) :: (rel :: "
     "RELATIONSHIP)",
     ProcedureMode::kWrite, "The same as apoc.merge.relationship.", MergeRelationship},
    {"apoc.nodes.delete(nodes :: ANY, batchSize :: INTEGER) :: (value :: INTEGER)",
     ProcedureMode::kWrite,
     "Deletes nodes with their relationships, all in the statement's transaction.", DeleteNodes},
};

#undef GRAPHDB_ATOMIC

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocCreateProcedures() { return library::kApocCreateProcedures; }

}  // namespace graphdb::cypher
