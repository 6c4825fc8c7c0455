#include "core/bolt/error_codes.h"

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace graphdb::bolt {
namespace {

constexpr absl::string_view kCodePrefix = "Neo.";

struct Code {
  absl::string_view name;  // after kCodePrefix
  GqlStatus gql;
};

constexpr Code kUnavailable = {"TransientError.General.DatabaseUnavailable", {"08N09"}};
constexpr Code kNotALeader = {"ClientError.Cluster.NotALeader", {"08N07"}};
constexpr Code kViolation = {"ClientError.Schema.ConstraintValidationFailed", {"22N79"}};
constexpr Code kSemantic = {"ClientError.Statement.SemanticError", {"42000"}};
constexpr Code kUnknown = {"DatabaseError.General.UnknownError", {"50N42"}};

struct ReasonRow {
  v1::ErrorReason reason;
  Code code;
};

constexpr ReasonRow kByReason[] = {
    {v1::CONFLICT, {"TransientError.Transaction.Outdated", {"50N27"}}},
    {v1::NOT_LEADER, kUnavailable},
    {v1::FORMING, kUnavailable},
    {v1::UNAVAILABLE_SHARD, kUnavailable},
    {v1::DRAINING, kUnavailable},
    {v1::WRITES_DISABLED, {"ClientError.General.WriteOnReadOnlyAccessDatabase", {"08N08"}}},
    {v1::OUTCOME_UNKNOWN, {"DatabaseError.Transaction.TransactionCommitFailed", {"08007"}}},
    {v1::PARTIALLY_APPLIED, {"DatabaseError.Statement.ExecutionFailed", {"50N07"}}},
    {v1::CONSTRAINT, kViolation},
    {v1::LIMIT, {"ClientError.General.LimitExceeded", {"51N59"}}},
    {v1::READ_ONLY, {"ClientError.Statement.AccessMode", {"08N03"}}},
    {v1::TIMED_OUT, {"ClientError.Transaction.TransactionTimedOut", {"25N14"}}},
    {v1::TERMINATED, {"ClientError.Transaction.Terminated", {"25N14"}}},
    {v1::NOT_LOGGED_IN, {"ClientError.Security.Unauthorized", {"42NFF"}}},
    {v1::NOT_PERMITTED, {"ClientError.Security.Forbidden", {"42NFF"}}},
    {v1::DISK_FULL, {"DatabaseError.General.OutOfDiskSpace", {"51N59"}}},
};

struct TypeRow {
  absl::string_view type;
  absl::string_view detail;  // empty: any
  Code code;
};

// The first row that matches applies.
constexpr TypeRow kByType[] = {
    {"SyntaxError", "", {"ClientError.Statement.SyntaxError", {"42001"}}},
    {"TypeError", "", {"ClientError.Statement.TypeError", {"22G03"}}},
    {"ArgumentError", "NumberOutOfRange", {"ClientError.Statement.ArgumentError", {"22003"}}},
    {"ArgumentError", "", {"ClientError.Statement.ArgumentError", {"22000"}}},
    {"ArithmeticError", "DivisionByZero", {"ClientError.Statement.ArithmeticError", {"22012"}}},
    {"ArithmeticError", "", {"ClientError.Statement.ArithmeticError", {"22003"}}},
    {"ParameterMissing", "", {"ClientError.Statement.ParameterMissing", {"42001", "42N81"}}},
    {"EntityNotFound", "", {"ClientError.Statement.EntityNotFound", {"25N13"}}},
    {"ExternalResourceFailed", "", {"ClientError.Statement.ExternalResourceFailed", {"22000"}}},
    {"SemanticError", "NotOnSystemDatabase", {kSemantic.name, {"42N17"}}},
    {"MemoryInUse", "", {"TransientError.General.MemoryPoolOutOfMemoryError", {"51N72"}}},
    {"ResultNotKept", "", {"DatabaseError.Statement.ExecutionFailed", {"50N07"}}},
    {"NotSupported", "", {kSemantic.name, {"42NG0"}}},
    {"ConstraintVerificationFailed", "", {kViolation.name, {"G1001"}}},

    {"ProcedureError",
     "ProcedureTimedOut",
     {"ClientError.Procedure.ProcedureTimedOut", {"52N02", "52N01"}}},
    {"ProcedureError", "IndexNotFound", {"ClientError.Schema.IndexNotFound", {"22N69"}}},
    {"ProcedureError",
     "IndexCreationFailed",
     {"DatabaseError.Schema.IndexCreationFailed", {"52N02"}}},
    {"ProcedureError",
     "ProcedureCallFailed",
     {"ClientError.Procedure.ProcedureCallFailed", {"52N37"}}},
    {"ProcedureError", "", {"ClientError.Procedure.ProcedureNotFound", {"42001", "42N08"}}},

    {"SchemaError",
     "EquivalentIndexExists",
     {"ClientError.Schema.EquivalentSchemaRuleAlreadyExists", {"22N70"}}},
    {"SchemaError",
     "EquivalentConstraintExists",
     {"ClientError.Schema.EquivalentSchemaRuleAlreadyExists", {"22N65"}}},
    {"SchemaError",
     "IndexNameExists",
     {"ClientError.Schema.IndexWithNameAlreadyExists", {"22N71"}}},
    {"SchemaError",
     "ConstraintNameExists",
     {"ClientError.Schema.ConstraintWithNameAlreadyExists", {"22N67"}}},
    {"SchemaError", "IndexExists", {"ClientError.Schema.IndexAlreadyExists", {"22N70"}}},
    {"SchemaError", "ConstraintExists", {"ClientError.Schema.ConstraintAlreadyExists", {"22N65"}}},
    {"SchemaError",
     "IndexedByConstraint",
     {"ClientError.Schema.ConstraintAlreadyExists", {"22N74", "22N70"}}},
    {"SchemaError", "IndexDropFailed", {"DatabaseError.Schema.IndexDropFailed", {"50N10"}}},
    {"SchemaError",
     "ConstraintDropFailed",
     {"DatabaseError.Schema.ConstraintDropFailed", {"50N12"}}},
    {"SchemaError", "IndexCreationFailed", {"DatabaseError.Schema.IndexCreationFailed", {"50N07"}}},
    {"SchemaError",
     "ConstraintCreationFailed",
     {"DatabaseError.Schema.ConstraintCreationFailed", {"50N11"}}},
};

// The codes that only a session reports.
constexpr Code kOfSession[] = {
    {"ClientError.Request.Invalid", {"08N06"}},
    {"ClientError.Database.DatabaseNotFound", {"42N00"}},
};

const Code* FindByType(const v1::ErrorInfo& error) {
  for (const TypeRow& row : kByType) {
    if (row.type != error.error_type()) continue;
    if (row.detail.empty() || row.detail == error.error_detail()) return &row.code;
  }
  return nullptr;
}

Code CodeOf(const v1::ErrorInfo& error) {
  if (error.reason() == v1::WRITES_DISABLED && error.has_redirect()) return kNotALeader;
  if (const Code* const code = FindByType(error)) return *code;
  // A statement that has committed some batches has the code of the error that ended it.
  const bool partial = error.reason() == v1::PARTIALLY_APPLIED && !error.error_type().empty();
  const v1::ErrorReason cause = error.error_type() == "LimitExceeded" ? v1::LIMIT : v1::SEMANTIC;
  for (const ReasonRow& row : kByReason) {
    if (row.reason == (partial ? cause : error.reason())) return row.code;
  }
  const auto code = static_cast<absl::StatusCode>(error.code());
  const bool fault = code == absl::StatusCode::kInternal || code == absl::StatusCode::kDataLoss;
  return fault ? kUnknown : kSemantic;
}

// The message of apoc.util.validate must end with the application's own text, because libraries
// pass on all that follows its beginning. So it loses the error's type and the excerpt.
std::string FailureMessage(const v1::ErrorInfo& error) {
  constexpr absl::string_view kBeforeText = "Caused by: java.lang.RuntimeException: ";
  constexpr absl::string_view kAfterText = " (ProcedureError: ProcedureCallFailed)\n";
  const absl::string_view message = error.message();
  const absl::string_view head = message.substr(0, message.rfind(kAfterText));
  if (error.error_detail() != "ProcedureCallFailed" || !absl::StrContains(head, kBeforeText)) {
    return error.message();
  }
  // A node of an earlier release says so after the excerpt.
  const bool partial = error.reason() == v1::PARTIALLY_APPLIED && !error.has_batches() &&
                       head.size() < message.size();
  return absl::StrCat(partial ? "Earlier transactions of the statement may have committed.\n" : "",
                      head);
}

}  // namespace

Failure FailureOf(const v1::ErrorInfo& error) {
  const Code code = CodeOf(error);
  const absl::string_view name = error.neo4j_code().empty() ? code.name : error.neo4j_code();
  return {absl::StrCat(kCodePrefix, name), FailureMessage(error), code.gql};
}

GqlStatus GqlStatusOf(const Failure& failure) {
  if (!failure.gql.status.empty()) return failure.gql;
  const absl::string_view name = absl::StripPrefix(failure.code, kCodePrefix);
  for (const Code& code : kOfSession) {
    if (code.name == name) return code.gql;
  }
  for (const ReasonRow& row : kByReason) {
    if (row.code.name == name) return row.code.gql;
  }
  return name == kNotALeader.name ? kNotALeader.gql : kUnknown.gql;
}

absl::string_view ClassificationOf(const Failure& failure) {
  if (absl::StartsWith(failure.code, "Neo.Client")) return "CLIENT_ERROR";
  return absl::StartsWith(failure.code, "Neo.Transient") ? "TRANSIENT_ERROR" : "DATABASE_ERROR";
}

}  // namespace graphdb::bolt
