// The parts of the table of procedures (builtin_procedures.h).
#pragma once

#include "absl/types/span.h"
#include "core/cypher/library/builtin_procedures.h"

namespace graphdb::cypher {

absl::Span<const BuiltinProcedure> DbProcedures();
absl::Span<const BuiltinProcedure> HousekeepingProcedures();
absl::Span<const BuiltinProcedure> FullTextProcedures();
absl::Span<const BuiltinProcedure> VectorProcedures();
absl::Span<const BuiltinProcedure> ApocCreateProcedures();
absl::Span<const BuiltinProcedure> ApocCypherProcedures();
absl::Span<const BuiltinProcedure> ApocLoadProcedures();
absl::Span<const BuiltinProcedure> ApocMetaProcedures();
absl::Span<const BuiltinProcedure> ApocPathProcedures();
absl::Span<const BuiltinProcedure> ApocPeriodicProcedures();
absl::Span<const BuiltinProcedure> ApocRefactorProcedures();
absl::Span<const BuiltinProcedure> ApocRenameProcedures();
absl::Span<const BuiltinProcedure> ApocSchemaProcedures();
absl::Span<const BuiltinProcedure> ApocStatementProcedures();
absl::Span<const BuiltinProcedure> ApocTreeProcedures();
absl::Span<const BuiltinProcedure> ApocUtilProcedures();

}  // namespace graphdb::cypher
