// apoc.refactor.rename: new names for labels, types and property keys.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/survey.h"
#include "core/cypher/library/values.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cypher {
namespace library {
namespace {

struct Renaming {
  bool of_relationships;
  bool of_property;
  // `pattern` binds `e` unless the third argument lists the elements.
  absl::string_view pattern;
  absl::string_view condition;
  absl::string_view change;
};

constexpr Renaming kLabelRenaming = {false, false, "(e:$($0))", "e:$($0)",
                                     "REMOVE e:$($0) SET e:$($1)"};
constexpr Renaming kTypeRenaming = {
    true, false, "()-[e:$($0)]->()", "type(e) = $0",
    "WITH e, startNode(e) AS a, endNode(e) AS b CREATE (a)-[r:$($1)]->(b) SET r = e DELETE e"};
constexpr Renaming kNodeKeyRenaming = {false, true, "(e) WHERE e[$0] IS NOT NULL",
                                       "e[$0] IS NOT NULL", "SET e[$1] = e[$0] REMOVE e[$0]"};
constexpr Renaming kTypeKeyRenaming = {true, true, "()-[e]->() WHERE e[$0] IS NOT NULL",
                                       "e[$0] IS NOT NULL", "SET e[$1] = e[$0] REMOVE e[$0]"};

// The constraints, or else the indexes, that still have the old name.
Datum LeftWithOldName(const ProcedureCall& call, const Renaming& renaming, bool constraints) {
  std::vector<std::string> found;
  for (const graph::IndexDefinition& index : OnlineDefinitions(call)) {
    const std::vector<std::string> names = renaming.of_property ? index.properties : index.labels();
    if (index.relationships == renaming.of_relationships &&
        (constraints ? index.is_constraint() : index.has_index()) &&
        std::count(names.begin(), names.end(), call[0].string()) > 0) {
      found.push_back(graph::Describe(index));
    }
  }
  return Texts(found);
}

Datum AllCommitted(const Datum& total) {
  return Datum::Map(
      {{"total", total}, {"committed", total}, {"failed", Count(0)}, {"errors", Datum::Map({})}});
}

template <const Renaming& kRenaming>
Task<absl::Status> RenameAll(ProcedureCall& call) {
  const int64_t begun = call.Now();
  std::string text = call[2].list().empty() ? absl::StrCat("MATCH ", kRenaming.pattern)
                                            : absl::StrCat("UNWIND $2 AS e WITH DISTINCT e WHERE ",
                                                           kRenaming.condition);
  if (call[0].string() != call[1].string()) absl::StrAppend(&text, " ", kRenaming.change);
  text += " RETURN count(*)";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table done,
                              co_await call.Query(std::move(text), call[0], call[1], call[2]));
  const Datum& total = done.rows[0][0];
  co_return call.Yield({Count(1), total, total, Count(0), call.SecondsSince(begun), Count(0),
                        Count(0), Datum::Map({}), AllCommitted(Count(1)), AllCommitted(total),
                        LeftWithOldName(call, kRenaming, true),
                        LeftWithOldName(call, kRenaming, false)});
}

#define GRAPHDB_RENAME(name, items, description, renaming)                                      \
  {"apoc.refactor.rename." name "(oldName :: STRING, newName :: STRING, " items                 \
   ", config = {} :: MAP) :: (batches :: INTEGER, total :: INTEGER, committedOperations :: "    \
   "INTEGER, failedOperations :: INTEGER, timeTaken :: INTEGER, failedBatches :: INTEGER, "     \
   "retries :: INTEGER, errorMessages :: MAP, batch :: MAP, operations :: MAP, constraints :: " \
   "LIST<STRING>, indexes :: LIST<STRING>)",                                                    \
   ProcedureMode::kWrite,                                                                       \
   description                                                                                  \
   " It runs as one batch in the statement's transaction, and lists the constraints "           \
   "and indexes that keep the old name.",                                                       \
   RenameAll<renaming>}

constexpr BuiltinProcedure kApocRenameProcedures[] = {
    GRAPHDB_RENAME("label", "nodes = [] :: LIST<NODE>", "Renames a label on some or all nodes.",
                   kLabelRenaming),
    GRAPHDB_RENAME("nodeProperty", "nodes = [] :: LIST<NODE>",
                   "Renames a property of some or all nodes.", kNodeKeyRenaming),
    GRAPHDB_RENAME("type", "rels = [] :: LIST<RELATIONSHIP>",
                   "Replaces some or all relationships of a type by those of another.",
                   kTypeRenaming),
    GRAPHDB_RENAME("typeProperty", "rels = [] :: LIST<RELATIONSHIP>",
                   "Renames a property of some or all relationships.", kTypeKeyRenaming),
};

#undef GRAPHDB_RENAME

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocRenameProcedures() { return library::kApocRenameProcedures; }

}  // namespace graphdb::cypher
