// The procedures of APOC that are one statement each and belong to no larger group.
#include "core/cypher/library/procedure_tables.h"

namespace graphdb::cypher {
namespace library {
namespace {

#define GRAPHDB_NEIGHBORS(name, description, condition)                                     \
  {"apoc.neighbors." name                                                                   \
   "(node :: NODE, relTypes = \"\" :: STRING, distance = 1 :: "                             \
   "INTEGER) :: (node :: NODE)",                                                            \
   ProcedureMode::kRead, description " An empty relTypes finds none.",                      \
   "WITH $0 AS start WHERE $1 <> '' AND $2 > 0 "                                            \
   "CALL apoc.path.spanningTree(start, {relationshipFilter: $1, maxLevel: $2}) YIELD path " \
   "WHERE 0 < length(path) " condition " $2 RETURN last(nodes(path))"}

constexpr BuiltinProcedure kApocStatementsProcedures[] = {
    {"apoc.algo.cover(nodes :: ANY) :: (rel :: RELATIONSHIP)", ProcedureMode::kRead,
     "The relationships between some nodes.",
     "CALL apoc.nodes.get($0) YIELD node WITH collect(DISTINCT node) AS nodes WITH nodes, "
     "apoc.map.fromLists([n IN nodes | elementId(n)], nodes) AS set UNWIND nodes AS a "
     "MATCH (a)-[r]->(b) WHERE set[elementId(b)] IS NOT NULL RETURN r"},
    {"apoc.coll.partition(coll :: LIST<ANY> | NULL, batchSize :: INTEGER) :: (value :: LIST<ANY>)",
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
     "WITH coalesce(toBoolean($2.avoidDuplicates), false) AS once, range(1, size($0) - 1) AS steps "
     "CALL (once, steps) { UNWIND steps AS i WITH $0[i - 1] AS a, $0[i] AS b WHERE NOT once "
     "CREATE (a)-[:$($1)]->(b) } "
     "UNWIND steps AS i WITH $0[i - 1] AS a, $0[i] AS b WHERE once AND a <> b "
     "MERGE (a)-[:$($1)]-(b)"},
};

#undef GRAPHDB_NEIGHBORS

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocStatementProcedures() {
  return library::kApocStatementsProcedures;
}

}  // namespace graphdb::cypher
