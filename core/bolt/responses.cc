#include "core/bolt/responses.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/error_message.h"

namespace graphdb::bolt {
namespace {

// Three entries of a dictionary.
void PackGqlStatus(absl::string_view status, const Failure& failure, const std::string& message,
                   Packer& out) {
  out.String("gql_status").String(status).String("description").String("error: " + message);
  out.String("diagnostic_record").Map(1).String("_classification");
  out.String(ClassificationOf(failure));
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
    out.String("args").Map(measured ? 5 : 2).String("Details").String(step.details());
    out.String("EstimatedRows").Float(static_cast<double>(step.estimated_rows()));
    if (measured) {  // cypher-shell reads the first three, and the drivers read the others.
      out.String("Rows").Integer(static_cast<int64_t>(step.rows()));
      out.String("DbHits").Integer(static_cast<int64_t>(step.calls()));
      out.String("Time").Integer(static_cast<int64_t>(step.time_ns()));
      out.String("rows").Integer(static_cast<int64_t>(step.rows()));
      out.String("dbHits").Integer(static_cast<int64_t>(step.calls()));
      out.String("time").Integer(static_cast<int64_t>(step.time_ns()));
    }
    out.String("identifiers").List(0).String("children").List(inputs[number++]);
  }
}

// Tools explain an untrusted statement to learn whether it writes. If the answer comes from an
// older server that does not say so, the statement must not pass for a read.
const char* TypeOf(const v1::ClientResponse& last) {
  const bool explained = last.statement_kind() == v1::STATEMENT_EXPLAIN;
  const v1::StatementKind kind = explained ? last.explained_kind() : last.statement_kind();
  if (explained && kind == v1::STATEMENT_UNSPECIFIED) return "rw";
  if (kind == v1::STATEMENT_WRITE) return "w";
  if (kind == v1::STATEMENT_READ_WRITE) return "rw";
  return kind == v1::STATEMENT_SCHEMA ? "s" : "r";
}

}  // namespace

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
  const std::string message = client::FitErrorMessage(failure.message);
  const GqlStatus status = GqlStatusOf(failure);
  const size_t gql_entries = status.cause.empty() ? 5 : 6;
  Packer out;
  out.Structure(kFailure, 1).Map(gql ? gql_entries : 2).String("message").String(message);
  out.String(gql ? "neo4j_code" : "code").String(failure.code);
  if (!gql) return out;
  PackGqlStatus(status.status, failure, message, out);
  if (status.cause.empty()) return out;
  out.String("cause").Map(4).String("message").String(message);
  PackGqlStatus(status.cause, failure, message, out);
  return out;
}

std::string Bookmark(uint64_t timestamp) { return absl::StrCat("graphdb:", timestamp); }

Packer Summary(const Call& result, const SummaryOptions& options) {
  // A read that the driver has abandoned has no last response.
  const v1::ClientResponse& last = result.last().has_value() ? *result.last() : *result.first();
  const bool measured = last.statement_kind() != v1::STATEMENT_EXPLAIN;
  const bool has_plan = last.rows().profile_size() > 0;
  const bool has_counters = last.rows().counters().ByteSizeLong() > 0;
  const Notifications shown = options.filter.Shown(last.rows());
  const bool notifies = !shown.empty() || options.version >= kSinceGqlStatuses;
  size_t entries = 3;
  for (const bool present : {has_plan, has_counters, notifies, options.with_bookmark}) {
    entries += present ? 1 : 0;
  }
  Packer out = Success(entries);
  out.String("type").String(TypeOf(last)).String("db").String(options.database);
  out.String("t_last").Integer(options.elapsed_ms);
  if (options.with_bookmark) out.String("bookmark").String(Bookmark(last.commit_timestamp()));
  if (has_counters) PackCounters(last.rows().counters(), out.String("stats"));
  if (notifies) {
    const bool had_columns = measured && result.first()->rows().columns_size() > 0;
    PackNotifications(shown, options.version, had_columns, result.had_rows(), out);
  }
  if (has_plan) PackPlan(last.rows(), measured, out.String(measured ? "profile" : "plan"));
  return out;
}

}  // namespace graphdb::bolt
