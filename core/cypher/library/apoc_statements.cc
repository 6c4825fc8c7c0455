// The procedures of APOC that are one statement each and belong to no larger group.
#include "core/cypher/library/procedure_tables.h"

namespace graphdb::cypher {
namespace library {
namespace {

#define GRAPHDB_ATOMIC(name, argument, description, value)                                    \
  {"apoc.atomic." name "(container :: NODE | RELATIONSHIP, propertyName :: STRING, " argument \
   ", retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: "   \
   "ANY, newValue :: ANY)",                                                                   \
   ProcedureMode::kWrite, description,                                                        \
   "WITH $0 AS e WITH e, e[$1] AS old SET e[$1] = " value " RETURN e, $1, old, e[$1]"}

#define GRAPHDB_NEIGHBORS(name, description, condition)                                  \
  {"apoc.neighbors." name                                                                \
   "(node :: NODE, relTypes = \"\" :: STRING, distance = 1 :: "                          \
   "INTEGER) :: (node :: NODE)",                                                         \
   ProcedureMode::kRead, description,                                                    \
   "CALL apoc.path.spanningTree($0, {relationshipFilter: $1, maxLevel: $2}) YIELD path " \
   "WHERE 0 < length(path) " condition " $2 RETURN last(nodes(path))"}

// `change` applies to `e`, which `pattern` binds unless the third argument lists the elements.
#define GRAPHDB_RENAME(name, items, description, pattern, condition, change)                 \
  {"apoc.refactor.rename." name "(oldName :: STRING, newName :: STRING, " items              \
   ", config = {} :: MAP) :: (batches :: INTEGER, total :: INTEGER, committedOperations :: " \
   "INTEGER, failedOperations :: INTEGER)",                                                  \
   ProcedureMode::kWrite, description " It runs in the statement's transaction.",            \
   "CALL () { UNWIND $2 AS e RETURN e UNION WITH 1 AS all WHERE isEmpty($2) MATCH " pattern  \
   " RETURN e } WITH e WHERE $0 <> $1 AND " condition " " change                             \
   " WITH count(*) AS n RETURN 1, n, n AS committed, 0"}

constexpr BuiltinProcedure kApocStatementsProcedures[] = {
    {"apoc.algo.cover(nodes :: ANY) :: (rel :: RELATIONSHIP)", ProcedureMode::kRead,
     "The relationships between some nodes.",
     "CALL apoc.nodes.get($0) YIELD node WITH collect(DISTINCT node) AS nodes WITH nodes, "
     "apoc.map.fromLists([n IN nodes | elementId(n)], nodes) AS set UNWIND nodes AS a "
     "MATCH (a)-[r]->(b) WHERE set[elementId(b)] IS NOT NULL RETURN r"},
    GRAPHDB_ATOMIC("add", "number :: INTEGER | FLOAT", "Adds to a property.", "old + $2"),
    GRAPHDB_ATOMIC("concat", "string :: STRING", "Appends to a property.", "old || $2"),
    GRAPHDB_ATOMIC("subtract", "number :: INTEGER | FLOAT", "Subtracts from a property.",
                   "old - $2"),
    {"apoc.coll.partition(coll :: LIST<ANY>, batchSize :: INTEGER) :: (value :: LIST<ANY>)",
     ProcedureMode::kRead, "Yields the parts of a list.",
     "UNWIND apoc.coll.partition($0, $1) AS value RETURN value", kRepeatable},
    {"apoc.coll.zipToRows(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: (value :: LIST<ANY>)",
     ProcedureMode::kRead, "Yields the pairs of apoc.coll.zip.",
     "UNWIND range(0, size($0) - 1) AS i RETURN [$0[i], $1[i]] AS value", kRepeatable},
    {"apoc.convert.setJsonProperty(node :: NODE, key :: STRING, value :: ANY)",
     ProcedureMode::kWrite, "Sets a property to the JSON text of a value.",
     "WITH $0 AS n SET n[$1] = apoc.convert.toJson($2)"},
    {"apoc.lock.nodes(nodes :: LIST<NODE>)", ProcedureMode::kWrite,
     "Does nothing. Transactions are serializable without locks.", "FINISH"},
    {"apoc.lock.rels(rels :: LIST<RELATIONSHIP>)", ProcedureMode::kWrite,
     "The same as apoc.lock.nodes.", "FINISH"},
    GRAPHDB_NEIGHBORS("athop", "The nodes at exactly this distance.", "="),
    GRAPHDB_NEIGHBORS("tohop", "The other nodes within this distance.", "<="),
    {"apoc.nodes.get(nodes :: ANY) :: (node :: NODE)", ProcedureMode::kRead,
     "Yields nodes that may be given by their ids.",
     "UNWIND apoc.coll.flatten([$0]) AS x WITH CASE WHEN x IS :: NODE THEN id(x) ELSE "
     "toInteger(x) END AS id MATCH (n) WHERE id(n) = id RETURN n"},
    {"apoc.nodes.link(nodes :: LIST<NODE>, type :: STRING, config = {} :: MAP)",
     ProcedureMode::kWrite, "Connects each node to the next. The config may have avoidDuplicates.",
     "UNWIND range(1, size($0) - 1) AS i WITH $0[i - 1] AS a, $0[i] AS b WHERE NOT "
     "(coalesce($2.avoidDuplicates, false) AND exists { (a)-[:$($1)]->(b) }) "
     "CREATE (a)-[:$($1)]->(b)"},
    GRAPHDB_RENAME("label", "nodes = [] :: LIST<NODE>", "Renames a label on some or all nodes.",
                   "(e:$($0))", "e:$($0)", "REMOVE e:$($0) SET e:$($1)"),
    GRAPHDB_RENAME("nodeProperty", "nodes = [] :: LIST<NODE>",
                   "Renames a property of some or all nodes.", "(e) WHERE e[$0] IS NOT NULL",
                   "e[$0] IS NOT NULL", "SET e[$1] = e[$0] REMOVE e[$0]"),
    GRAPHDB_RENAME("type", "rels = [] :: LIST<RELATIONSHIP>",
                   "Replaces some or all relationships of a type by those of another.",
                   "()-[e:$($0)]->()", "type(e) = $0",
                   "CALL apoc.refactor.setType(e, $1) YIELD output"),
    GRAPHDB_RENAME("typeProperty", "rels = [] :: LIST<RELATIONSHIP>",
                   "Renames a property of some or all relationships.",
                   "()-[e]->() WHERE e[$0] IS NOT NULL", "e[$0] IS NOT NULL",
                   "SET e[$1] = e[$0] REMOVE e[$0]"),
};

#undef GRAPHDB_ATOMIC
#undef GRAPHDB_NEIGHBORS
#undef GRAPHDB_RENAME

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocStatementProcedures() {
  return library::kApocStatementsProcedures;
}

}  // namespace graphdb::cypher
