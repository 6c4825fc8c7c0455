// CALL of a procedure, and the error for a function or procedure that does not exist.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/builtin_procedures.h"
#include "core/cypher/library/db_vector.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): the nesting of a statement is limited.
namespace graphdb::cypher {
namespace {

struct Namespace {
  absl::string_view prefix;
  absl::string_view remark;
};

constexpr Namespace kUnsupported[] = {
    {"gds.", "Graph Data Science is not supported"},
    {"genai.", "the GenAI plugin is not supported; compute embeddings in the application"},
    {"db.index.fulltext.create", "use CREATE FULLTEXT INDEX"},
    {"db.index.fulltext.drop", "use DROP INDEX"},
    {"db.cdc.", "change data capture is not supported"},
    {"apoc.", "this part of APOC is not supported"},
};

std::vector<Field> FieldsOf(const std::vector<ProcedureField>& registered) {
  std::vector<Field> fields;
  fields.reserve(registered.size());
  for (const ProcedureField& one : registered)
    fields.push_back({.name = one.name, .kinds = TypeOf(one.kinds)});
  return fields;
}

}  // namespace

absl::Status UnknownName(absl::string_view type, absl::string_view what, absl::string_view name,
                         uint32_t offset) {
  const bool function = what == "function";
  Error error;
  error.type = std::string(type);
  error.detail = function ? "UnknownFunction" : "ProcedureNotFound";
  error.message = absl::StrCat("there is no ", what, " ", name, function ? "()" : "");
  error.offset = offset;
  for (const Namespace& known : kUnsupported) {
    if (absl::StartsWithIgnoreCase(name, known.prefix))
      absl::StrAppend(&error.message, ": ", known.remark);
  }
  return MakeError(error);
}

// Without parentheses, the required arguments are the parameters of the same names.
absl::Status Analyzer::CheckArguments(CallClause& call, const std::vector<Field>& wanted) {
  for (size_t i = 0; !call.has_arguments && i < wanted.size() && !wanted[i].optional; ++i) {
    Expr& parameter = *call.arguments.emplace_back(std::make_unique<Expr>());
    parameter.kind = ExprKind::kParameter;
    parameter.name = std::string(wanted[i].name);
    parameter.begin = parameter.end = call.begin;
    statement_.parameters.push_back({parameter.name, call.begin});
  }
  const size_t most = wanted.size();
  const auto least = static_cast<size_t>(
      std::count_if(wanted.begin(), wanted.end(), [](const Field& one) { return !one.optional; }));
  if (call.arguments.size() < least || call.arguments.size() > most) {
    return SyntaxError(
        "InvalidNumberOfArguments", call.begin,
        absl::StrCat(call.procedure, " takes ", least < most ? absl::StrCat(least, " to ") : "",
                     most, " arguments, not ", call.arguments.size()));
  }
  for (size_t i = 0; i < call.arguments.size(); ++i) {
    // A pattern may be passed as a condition.
    predicate_position_ = (wanted[i].kinds.mask | kNullBit) == (kBooleanBit | kNullBit);
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*call.arguments[i]));
    predicate_position_ = false;
    if (type.Admits(call.builtin != nullptr ? AcceptedKinds(wanted[i]) : wanted[i].kinds.mask))
      continue;
    return SyntaxError(
        "InvalidArgumentType", call.arguments[i]->begin,
        absl::StrCat("argument '", wanted[i].name, "' ",
                     wanted[i].type.empty() ? "is of another type" : "must be of the type ",
                     wanted[i].type));
  }
  return absl::OkStatus();
}

absl::Status Analyzer::DeclareYields(CallClause& call, const std::vector<Field>& fields) {
  for (size_t i = 0; call.yield_star && i < fields.size(); ++i) {
    call.yields.push_back({std::string(fields[i].name), std::string(fields[i].name), call.begin});
  }
  for (CallClause::Yield& yield : call.yields) {
    const auto it = std::find_if(fields.begin(), fields.end(), [&yield](const Field& field) {
      return field.name == yield.field;
    });
    if (it == fields.end()) {
      return SyntaxError("UndefinedVariable", yield.begin,
                         absl::StrCat(call.procedure, " doesn't yield '", yield.field, "'"));
    }
    yield.field_index = static_cast<int>(it - fields.begin());
    GRAPHDB_ASSIGN_OR_RETURN(
        yield.slot, DeclareNew(yield.variable, TypeOf(it->kinds.mask | kNullBit), yield.begin));
    if (call.stands_alone) analysis_.columns.push_back(yield.variable);
  }
  return call.where == nullptr ? absl::OkStatus() : CheckPredicate(*call.where);
}

absl::Status Analyzer::NoteEffects(const CallClause& call, const BuiltinProcedure& procedure) {
  analysis_.calls_builtin = true;
  // An assertion or a pause acts between the batches of IN TRANSACTIONS, not after all of them.
  if (!absl::StartsWith(procedure.signature.name, "apoc.util.")) ++analysis_.graph_reads;
  if (!procedure.Has(kRepeatable)) analysis_.is_repeatable = false;
  if (procedure.Has(kAsksServer)) analysis_.is_system = true;
  if (procedure.Has(kReadsFiles)) analysis_.reads_files = true;
  if (procedure.Has(kYieldsVirtual)) analysis_.makes_elements = true;
  if (procedure.mode == ProcedureMode::kSchema) {
    analysis_.changes_schema = true;
    if (!call.stands_alone && clause_number_ > 1) {
      return SyntaxError("InvalidClauseComposition", call.begin,
                         "a procedure that changes the schema must begin its statement");
    }
  }
  if (!procedure.Has(kOwnTransactions)) {
    return procedure.writes() ? NoteWrite(call.begin) : absl::OkStatus();
  }
  if (nesting_ > 0) {
    return SyntaxError("InvalidClauseComposition", call.begin,
                       absl::StrCat(call.procedure, " cannot be part of a subquery"));
  }
  analysis_.inner_transactions = analysis_.writes = analysis_.has_updates = true;
  return absl::OkStatus();
}

absl::Status Analyzer::CheckSearch(MatchClause& match) {
  CallClause& call = *match.search;
  call.builtin = &SearchProcedure();
  call.procedure = std::string(call.builtin->signature.name);
  GRAPHDB_RETURN_IF_ERROR(CheckPagination(call.arguments[1].get(), "LIMIT"));
  if (Find(call.yields[0].variable) != nullptr) CompareWithFound(call);
  GRAPHDB_RETURN_IF_ERROR(Visit(call));
  ++clause_number_;  // for the pattern, the element is bound already
  return absl::OkStatus();
}

absl::Status Analyzer::Visit(CallClause& call) {
  const Procedure* procedure = procedures_ == nullptr ? nullptr : procedures_->Find(call.procedure);
  if (call.builtin == nullptr) call.builtin = FindBuiltinProcedure(call.procedure);
  if (procedure == nullptr && call.builtin == nullptr) {
    return UnknownName("ProcedureError", "procedure", call.procedure, call.begin);
  }
  if (!call.has_arguments && !call.stands_alone) {
    return SyntaxError("InvalidArgumentPassingMode", call.begin,
                       "inside a query CALL needs its arguments in brackets");
  }
  analysis_.reads_repeat = false;
  if (call.builtin == nullptr) {
    analysis_.is_repeatable = false;
    GRAPHDB_RETURN_IF_ERROR(CheckArguments(call, FieldsOf(procedure->arguments())));
    return DeclareYields(call, FieldsOf(procedure->results()));
  }
  const Signature& signature = call.builtin->signature;
  GRAPHDB_RETURN_IF_ERROR(NoteEffects(call, *call.builtin));
  GRAPHDB_RETURN_IF_ERROR(CheckArguments(
      call, {signature.arguments.begin(), signature.arguments.begin() + signature.count}));
  call.graph_reads = analysis_.graph_reads;
  return DeclareYields(call, signature.Columns());
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
