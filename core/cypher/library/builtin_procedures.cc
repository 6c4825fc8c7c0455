#include "core/cypher/library/builtin_procedures.h"

#include "absl/strings/match.h"
#include "core/cypher/library/procedure_tables.h"

namespace graphdb::cypher {
namespace {

using Part = absl::Span<const BuiltinProcedure> (*)();
constexpr Part kParts[] = {
    DbProcedures,         HousekeepingProcedures, FullTextProcedures,     VectorProcedures,
    ApocCreateProcedures, ApocCypherProcedures,   ApocLoadProcedures,     ApocMetaProcedures,
    ApocPathProcedures,   ApocRefactorProcedures, ApocSchemaProcedures,   ApocStatementProcedures,
    ApocTreeProcedures,   ApocUtilProcedures,     ApocPeriodicProcedures, ApocRenameProcedures};

}  // namespace

std::vector<const BuiltinProcedure*> BuiltinProcedures() {
  std::vector<const BuiltinProcedure*> all;
  for (const Part part : kParts) {
    for (const BuiltinProcedure& procedure : part()) all.push_back(&procedure);
  }
  return all;
}

const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name) {
  for (const BuiltinProcedure* procedure : BuiltinProcedures()) {
    if (absl::EqualsIgnoreCase(procedure->signature.name, name)) return procedure;
  }
  return nullptr;
}

}  // namespace graphdb::cypher
