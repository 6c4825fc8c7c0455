// The table of built-in procedures. One row has a procedure's signature, its mode, its
// documentation and its body, and SHOW PROCEDURES and docs/reference/procedures.md come from it.
//
// A new procedure is a row in library/*.cc. Its body is a statement in Cypher, or a coroutine that
// may run such statements (procedure_call.h). The options that it obeys are in
// procedure_options.cc.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/signature.h"
#include "core/env/task.h"

namespace graphdb::cypher {

class ProcedureCall;
using ProcedureBody = Task<absl::Status> (*)(ProcedureCall& call);

enum class ProcedureMode : uint8_t { kRead, kWrite, kSchema, kDbms };

// Flags for a row of the table.
enum ProcedureTrait : uint8_t {
  kAsksServer = 1 << 0,       // as Plan::is_system; it may run commands
  kRepeatable = 1 << 1,       // as Plan::is_repeatable
  kYieldsVirtual = 1 << 2,    // nodes or relationships that are not in the graph
  kOwnTransactions = 1 << 3,  // it writes only through ProcedureCall::RunApart
  kReadsFiles = 1 << 4,
  kOnSystem = 1 << 5,  // it also runs on the database `system`, as all of the mode kDbms do
};

struct BuiltinProcedure {
  constexpr BuiltinProcedure(absl::string_view text, ProcedureMode how, absl::string_view about,
                             ProcedureBody code, unsigned flags = 0)
      : signature(text), mode(how), description(about), body(code), traits(flags) {}
  // The arguments are the parameters of `statement`, and its rows are the results.
  constexpr BuiltinProcedure(absl::string_view text, ProcedureMode how, absl::string_view about,
                             absl::string_view statement, unsigned flags = 0)
      : signature(text), mode(how), description(about), query(statement), traits(flags) {}

  bool Has(ProcedureTrait trait) const { return (traits & trait) != 0; }
  bool writes() const { return mode == ProcedureMode::kWrite || mode == ProcedureMode::kSchema; }

  Signature signature;
  ProcedureMode mode;
  absl::string_view description;
  ProcedureBody body = nullptr;
  absl::string_view query = {};
  unsigned traits;
};

std::vector<const BuiltinProcedure*> BuiltinProcedures();
// Null if there is none of that name.
const BuiltinProcedure* FindBuiltinProcedure(absl::string_view name);

}  // namespace graphdb::cypher
