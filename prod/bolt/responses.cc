#include "prod/bolt/responses.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/bolt/notifications.h"
#include "prod/rpc/errors.h"

namespace graphdb::bolt {
namespace {

const char* CodeOfStatement(const v1::ErrorInfo& error) {
  const std::string& type = error.error_type();
  if (type == "SyntaxError") return "ClientError.Statement.SyntaxError";
  if (type == "TypeError") return "ClientError.Statement.TypeError";
  if (type == "ArgumentError") return "ClientError.Statement.ArgumentError";
  if (type == "ArithmeticError") return "ClientError.Statement.ArithmeticError";
  if (type == "ParameterMissing") return "ClientError.Statement.ParameterMissing";
  if (type == "EntityNotFound") return "ClientError.Statement.EntityNotFound";
  if (type == "ProcedureError") return "ClientError.Procedure.ProcedureNotFound";
  if (type == "ExternalResourceFailed") return "ClientError.Statement.ExternalResourceFailed";
  const auto code = static_cast<absl::StatusCode>(error.code());
  if (code == absl::StatusCode::kInternal || code == absl::StatusCode::kDataLoss) {
    return "DatabaseError.General.UnknownError";
  }
  return "ClientError.Statement.SemanticError";
}

const char* CodeOf(const v1::ErrorInfo& error) {
  switch (error.reason()) {
    case v1::CONFLICT:
      return "TransientError.Transaction.Outdated";
    case v1::NOT_LEADER:
    case v1::FORMING:
    case v1::UNAVAILABLE_SHARD:
    case v1::DRAINING:
      return "TransientError.General.DatabaseUnavailable";
    case v1::WRITES_DISABLED:
      return error.has_redirect() ? "ClientError.Cluster.NotALeader"
                                  : "ClientError.General.WriteOnReadOnlyAccessDatabase";
    case v1::OUTCOME_UNKNOWN:
      return "DatabaseError.Transaction.TransactionCommitFailed";
    case v1::PARTIALLY_APPLIED:
      return error.error_type().empty() ? "DatabaseError.Statement.ExecutionFailed"
                                        : CodeOfStatement(error);
    case v1::CONSTRAINT:
      return "ClientError.Schema.ConstraintValidationFailed";
    case v1::LIMIT:
      return "ClientError.General.LimitExceeded";
    case v1::READ_ONLY:
      return "ClientError.Statement.AccessMode";
    case v1::TIMED_OUT:
      return "ClientError.Transaction.TransactionTimedOut";
    case v1::TERMINATED:
      return "ClientError.Transaction.Terminated";
    case v1::NOT_LOGGED_IN:
      return "ClientError.Security.Unauthorized";
    case v1::NOT_PERMITTED:
      return "ClientError.Security.Forbidden";
    case v1::DISK_FULL:
      return "DatabaseError.General.OutOfDiskSpace";
    default:
      return CodeOfStatement(error);
  }
}

void PackCounters(const v1::QueryCounters& counters, Packer& out) {
  std::vector<std::pair<const char*, uint64_t>> counts = {
      {"nodes-created", counters.nodes_created()},
      {"nodes-deleted", counters.nodes_deleted()},
      {"relationships-created", counters.relationships_created()},
      {"relationships-deleted", counters.relationships_deleted()},
      {"properties-set", counters.properties_set()},
      {"labels-added", counters.labels_added()},
      {"labels-removed", counters.labels_removed()},
      {"indexes-added", counters.indexes_added()},
      {"indexes-removed", counters.indexes_removed()},
      {"constraints-added", counters.constraints_added()},
      {"constraints-removed", counters.constraints_removed()}};
  std::erase_if(counts, [](const auto& count) { return count.second == 0; });
  out.Map(counts.size() + 1).String("contains-updates").Boolean(!counts.empty());
  for (const auto& [name, count] : counts) out.String(name).Integer(static_cast<int64_t>(count));
}

// Each operator is followed by its inputs, which is also the order of the nested dictionaries.
void PackPlan(const v1::QueryRows& rows, bool measured, Packer& out) {
  std::vector<size_t> inputs;
  std::vector<size_t> path;
  for (const v1::OperatorProfile& step : rows.profile()) {
    path.resize(step.depth());
    if (!path.empty()) ++inputs[path.back()];
    path.push_back(inputs.size());
    inputs.push_back(0);
  }
  size_t number = 0;
  for (const v1::OperatorProfile& step : rows.profile()) {
    out.Map(measured ? 7 : 4).String("operatorType").String(step.name());
    out.String("args").Map(2).String("Details").String(step.details());
    out.String("EstimatedRows").Float(static_cast<double>(step.estimated_rows()));
    if (measured) {
      out.String("rows").Integer(static_cast<int64_t>(step.rows()));
      out.String("dbHits").Integer(static_cast<int64_t>(step.calls()));
      out.String("time").Integer(static_cast<int64_t>(step.time_ns()));
    }
    out.String("identifiers").List(0).String("children").List(inputs[number++]);
  }
}

const char* TypeOf(v1::StatementKind kind) {
  if (kind == v1::STATEMENT_WRITE) return "w";
  if (kind == v1::STATEMENT_READ_WRITE) return "rw";
  return kind == v1::STATEMENT_SCHEMA ? "s" : "r";
}

}  // namespace

Failure FailureOf(const v1::ErrorInfo& error) {
  return {absl::StrCat("Neo.", CodeOf(error)), error.message()};
}

Failure InvalidRequest(std::string message) {
  return {"Neo.ClientError.Request.Invalid", std::move(message)};
}

Packer Success(size_t entries) {
  Packer out;
  out.Structure(kSuccess, 1).Map(entries);
  return out;
}

Packer FailureMessage(const Failure& failure, Version version) {
  const bool gql = version >= kSinceGqlErrors;
  const std::string message = prod::FitErrorMessage(failure.message);
  Packer out;
  out.Structure(kFailure, 1).Map(gql ? 5 : 2).String("message").String(message);
  out.String(gql ? "neo4j_code" : "code").String(failure.code);
  if (!gql) return out;
  const bool syntax = absl::EndsWith(failure.code, "SyntaxError");
  out.String("gql_status").String(syntax ? "42001" : "50N42");
  out.String("description").String("error: " + message);
  out.String("diagnostic_record").Map(1).String("_classification");
  out.String(absl::StartsWith(failure.code, "Neo.Client")      ? "CLIENT_ERROR"
             : absl::StartsWith(failure.code, "Neo.Transient") ? "TRANSIENT_ERROR"
                                                               : "DATABASE_ERROR");
  return out;
}

std::string Bookmark(uint64_t timestamp) { return absl::StrCat("graphdb:", timestamp); }

Packer Summary(const Call& result, const SummaryOptions& options) {
  const v1::ClientResponse& last = *result.last();
  const bool has_plan = last.rows().profile_size() > 0;
  const bool has_counters = last.rows().counters().ByteSizeLong() > 0;
  const bool notifies = options.notifies && last.rows().notifications_size() > 0;
  size_t entries = 3;
  for (const bool present : {has_plan, has_counters, notifies, options.with_bookmark}) {
    entries += present ? 1 : 0;
  }
  Packer out = Success(entries);
  out.String("type").String(TypeOf(last.statement_kind())).String("db").String(options.database);
  out.String("t_last").Integer(options.elapsed_ms);
  if (options.with_bookmark) out.String("bookmark").String(Bookmark(last.commit_timestamp()));
  if (has_counters) PackCounters(last.rows().counters(), out.String("stats"));
  if (notifies) {
    const bool had_columns = result.first()->rows().columns_size() > 0;
    PackNotifications(last.rows(), options.version, had_columns, result.had_rows(), out);
  }
  const bool measured = last.statement_kind() != v1::STATEMENT_EXPLAIN;
  if (has_plan) PackPlan(last.rows(), measured, out.String(measured ? "profile" : "plan"));
  return out;
}

}  // namespace graphdb::bolt
