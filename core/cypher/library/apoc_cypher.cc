// apoc.cypher, apoc.when and apoc.case: procedures that run a statement which is a value.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

bool ReturnsAllVariables(const std::string& text) {
  if (!absl::StrContains(text, '*')) return false;
  const absl::StatusOr<std::vector<Token>> tokens = Tokenize(text);
  bool returns = false;
  for (size_t i = 0; tokens.ok() && i < tokens->size(); ++i) {
    const Token& token = (*tokens)[i];
    if (returns && token.kind == TokenKind::kStar) return true;
    returns = token.keyword == Keyword::kReturn || (returns && token.keyword == Keyword::kDistinct);
  }
  return false;
}

// In APOC, each parameter is a variable as well.
std::string WithVariables(const std::string& text, const DatumMap& parameters) {
  const bool all = ReturnsAllVariables(text);
  std::string with;
  for (const auto& [key, value] : parameters) {
    if (key.empty() || !(all || absl::StrContains(text, key))) continue;
    absl::StrAppend(&with, with.empty() ? "WITH $" : ", $", QuoteIdentifier(key), " AS ",
                    QuoteIdentifier(key));
  }
  return with.empty() ? text : absl::StrCat(with, "\n", text);
}

// An empty statement yields one empty map, and one that has no columns yields nothing.
Task<absl::Status> RunAndYield(ProcedureCall& call, const Datum& text, const Datum& parameters) {
  if (text.string().empty()) co_return call.Yield(DatumList(1, Datum::Map(DatumMap())));
  const DatumMap& given = parameters.map();
  GRAPHDB_CO_ASSIGN_OR_RETURN(Table table,
                              co_await call.RunGiven(WithVariables(text.string(), given), given));
  for (const Datum& row : std::move(table).Maps())
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(DatumList(1, row)));
  co_return absl::OkStatus();
}

Task<absl::Status> Run(ProcedureCall& call) { return RunAndYield(call, call[0], call[1]); }
Task<absl::Status> When(ProcedureCall& call) {
  return RunAndYield(call, call[IsTruthy(call[0]) ? 1 : 2], call[3]);
}

Task<absl::Status> Case(ProcedureCall& call) {
  const DatumList& items = call[0].list();
  const Datum* chosen = nullptr;
  for (size_t i = 0; i < items.size(); i += 2) {
    if (i + 1 == items.size() || !items[i + 1].is_string()) {
      co_return InvalidArgument(call.name(),
                                "conditions and statements must alternate in the list");
    }
    if (chosen == nullptr && IsTruthy(items[i])) chosen = &items[i + 1];
  }
  const Datum& text = chosen != nullptr ? *chosen : call[1];
  co_return co_await RunAndYield(call, text, call[2]);
}

constexpr BuiltinProcedure kApocCypherProcedures[] = {
    {"apoc.case(conditionals :: LIST<ANY>, elseQuery = \"\" :: STRING, params = {} :: MAP) :: "
     "(value :: MAP)",
     ProcedureMode::kRead,
     "Runs the statement that follows the first true condition in the list, or else elseQuery.",
     Case},
    {"apoc.cypher.doIt(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite,
     "As apoc.cypher.run, but the statement may write. Without a RETURN, it yields no row.", Run},
    {"apoc.cypher.run(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Runs a statement and yields each row as a map. Each parameter is also a variable.", Run},
    {"apoc.cypher.runWrite(statement :: STRING, params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite, "The same as apoc.cypher.doIt.", Run},
    {"apoc.do.case(conditionals :: LIST<ANY>, elseQuery = \"\" :: STRING, params = {} :: MAP) :: "
     "(value :: MAP)",
     ProcedureMode::kWrite, "As apoc.case, but the statements may write.", Case},
    {"apoc.do.when(condition :: BOOLEAN | NULL, ifQuery :: STRING, elseQuery = \"\" :: STRING, "
     "params = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kWrite, "As apoc.when, but the statements may write.", When},
    {"apoc.when(condition :: BOOLEAN | NULL, ifQuery :: STRING, elseQuery = \"\" :: STRING, params "
     "= {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead, "Runs one of two statements, as apoc.cypher.run does.", When},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocCypherProcedures() { return library::kApocCypherProcedures; }

}  // namespace graphdb::cypher
