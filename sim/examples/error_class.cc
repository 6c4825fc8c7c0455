#include "sim/examples/error_class.h"

#include "absl/strings/strip.h"

namespace graphdb::sim {
namespace {

using Code = absl::StatusCode;

struct Row {
  absl::string_view type;
  absl::string_view detail;  // empty: any
  absl::string_view bolt_code;
  absl::string_view gql_status;
  absl::string_view gql_cause = {};
  v1::ErrorReason reason = v1::SEMANTIC;
  Code code = Code::kInvalidArgument;
};

constexpr Row Schema(absl::string_view detail, absl::string_view bolt_code,
                     absl::string_view status, absl::string_view cause = {}) {
  return {
      "SchemaError", detail, bolt_code, status, cause, v1::CONSTRAINT, Code::kFailedPrecondition};
}

// The first row that matches applies. A case file writes "LateSyntaxError" for a SyntaxError that
// is raised during execution.
constexpr Row kRows[] = {
    {"SyntaxError", "", "ClientError.Statement.SyntaxError", "42001", "", v1::SYNTAX},
    {"LateSyntaxError", "", "ClientError.Statement.SyntaxError", "42001"},
    {"TypeError", "", "ClientError.Statement.TypeError", "22G03"},
    {"ArgumentError", "NumberOutOfRange", "ClientError.Statement.ArgumentError", "22003"},
    {"ArgumentError", "", "ClientError.Statement.ArgumentError", "22000"},
    {"ArithmeticError", "DivisionByZero", "ClientError.Statement.ArithmeticError", "22012"},
    {"ArithmeticError", "", "ClientError.Statement.ArithmeticError", "22003"},
    {"ParameterMissing", "", "ClientError.Statement.ParameterMissing", "42001", "42N81"},
    {"EntityNotFound", "", "ClientError.Statement.EntityNotFound", "25N13", "", v1::SEMANTIC,
     Code::kNotFound},
    {"ExternalResourceFailed", "", "ClientError.Statement.ExternalResourceFailed", "22000"},
    {"SemanticError", "NotOnSystemDatabase", "ClientError.Statement.SemanticError", "42N17"},
    {"SemanticError", "", "ClientError.Statement.SemanticError", "42000"},
    {"NotSupported", "", "ClientError.Statement.SemanticError", "42NG0", "", v1::SEMANTIC,
     Code::kUnimplemented},
    {"LimitExceeded", "", "ClientError.General.LimitExceeded", "51N59", "", v1::LIMIT,
     Code::kResourceExhausted},
    {"ConstraintVerificationFailed", "", "ClientError.Schema.ConstraintValidationFailed", "G1001",
     "", v1::CONSTRAINT, Code::kFailedPrecondition},
    {"ProcedureError", "IndexNotFound", "ClientError.Schema.IndexNotFound", "22N69"},
    {"ProcedureError", "ProcedureCallFailed", "ClientError.Procedure.ProcedureCallFailed", "52N37"},
    {"ProcedureError", "ProcedureNotFound", "ClientError.Procedure.ProcedureNotFound", "42001",
     "42N08"},
    Schema("EquivalentIndexExists", "ClientError.Schema.EquivalentSchemaRuleAlreadyExists",
           "22N70"),
    Schema("EquivalentConstraintExists", "ClientError.Schema.EquivalentSchemaRuleAlreadyExists",
           "22N65"),
    Schema("IndexNameExists", "ClientError.Schema.IndexWithNameAlreadyExists", "22N71"),
    Schema("ConstraintNameExists", "ClientError.Schema.ConstraintWithNameAlreadyExists", "22N67"),
    Schema("IndexExists", "ClientError.Schema.IndexAlreadyExists", "22N70"),
    Schema("ConstraintExists", "ClientError.Schema.ConstraintAlreadyExists", "22N65"),
    Schema("IndexedByConstraint", "ClientError.Schema.ConstraintAlreadyExists", "22N74", "22N70"),
    Schema("IndexDropFailed", "DatabaseError.Schema.IndexDropFailed", "50N10"),
    Schema("ConstraintDropFailed", "DatabaseError.Schema.ConstraintDropFailed", "50N12"),
    Schema("ConstraintCreationFailed", "DatabaseError.Schema.ConstraintCreationFailed", "50N11"),
    {"PartialArithmeticError", "DivisionByZero", "ClientError.Statement.ArithmeticError", "22012",
     "", v1::PARTIALLY_APPLIED, Code::kFailedPrecondition},
    {"Refused", "READ_ONLY", "ClientError.Statement.AccessMode", "08N03", "", v1::READ_ONLY,
     Code::kPermissionDenied},
    {"Refused", "LIMIT", "ClientError.General.LimitExceeded", "51N59", "", v1::LIMIT,
     Code::kResourceExhausted},
    {"Refused", "SEMANTIC", "ClientError.Statement.SemanticError", "42000"},
    {"Refused", "CONSTRAINT", "ClientError.Schema.ConstraintValidationFailed", "22N79", "",
     v1::CONSTRAINT, Code::kFailedPrecondition},
};

}  // namespace

std::optional<ErrorClass> FindErrorClass(absl::string_view type, absl::string_view detail) {
  for (const Row& row : kRows) {
    if (detail.empty() || row.type != type || (!row.detail.empty() && row.detail != detail))
      continue;
    return ErrorClass{std::string(absl::StripPrefix(absl::StripPrefix(type, "Late"), "Partial")),
                      std::string(detail),
                      row.reason,
                      row.code,
                      std::string(row.bolt_code),
                      row.gql_status,
                      row.gql_cause};
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
