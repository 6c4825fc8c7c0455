// TryBoltAnswers.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/workload/trials/scripted_session.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

constexpr int kBoltAnswerRounds = 10;

// A row of the table in docs/developing/bolt.md.
struct DocumentedError {
  v1::ErrorReason reason;
  const char* type;
  const char* detail;
  const char* code;
  const char* status;
};

constexpr char kNotAvailable[] = "TransientError.General.DatabaseUnavailable";
constexpr DocumentedError kDocumentedErrors[] = {
    {v1::CONFLICT, "", "", "TransientError.Transaction.Outdated", "50N27"},
    {v1::UNAVAILABLE_SHARD, "", "", kNotAvailable, "08N09"},
    {v1::NOT_LEADER, "", "", kNotAvailable, "08N09"},
    {v1::DRAINING, "", "", kNotAvailable, "08N09"},
    {v1::FORMING, "", "", kNotAvailable, "08N09"},
    {v1::UNAVAILABLE_SHARD, "MemoryInUse", "", "TransientError.General.MemoryPoolOutOfMemoryError",
     "51N72"},
    {v1::WRITES_DISABLED, "", "", "ClientError.Cluster.NotALeader", "08N07"},
    {v1::WRITES_DISABLED, "", "", "ClientError.General.WriteOnReadOnlyAccessDatabase", "08N08"},
    {v1::PARTIALLY_APPLIED, "", "", "DatabaseError.Statement.ExecutionFailed", "50N07"},
    {v1::PARTIALLY_APPLIED, "ResultNotKept", "", "DatabaseError.Statement.ExecutionFailed",
     "50N07"},
    {v1::PARTIALLY_APPLIED, "TypeError", "", "ClientError.Statement.TypeError", "22G03"},
    {v1::PARTIALLY_APPLIED, "LimitExceeded", "", "ClientError.General.LimitExceeded", "51N59"},
    {v1::PARTIALLY_APPLIED, "SemanticError", "", "ClientError.Statement.SemanticError", "42000"},
    {v1::CONSTRAINT, "", "", "ClientError.Schema.ConstraintValidationFailed", "22N79"},
    {v1::TERMINATED, "", "", "ClientError.Transaction.Terminated", "25N14"},
    {v1::READ_ONLY, "", "", "ClientError.Statement.AccessMode", "08N03"},
    {v1::NOT_LOGGED_IN, "", "", "ClientError.Security.Unauthorized", "42NFF"},
    {v1::NOT_PERMITTED, "", "", "ClientError.Security.Forbidden", "42NFF"},
    {v1::LIMIT, "", "", "ClientError.General.LimitExceeded", "51N59"},
    {v1::DISK_FULL, "", "", "DatabaseError.General.OutOfDiskSpace", "51N59"},
    {v1::SYNTAX, "SyntaxError", "Any", "ClientError.Statement.SyntaxError", "42001"},
    {v1::SEMANTIC, "ParameterMissing", "", "ClientError.Statement.ParameterMissing", "42001"},
    {v1::SEMANTIC, "ArithmeticError", "DivisionByZero", "ClientError.Statement.ArithmeticError",
     "22012"},
    {v1::SEMANTIC, "ArithmeticError", "Overflow", "ClientError.Statement.ArithmeticError", "22003"},
    {v1::SEMANTIC, "SchemaError", "IndexExists", "ClientError.Schema.IndexAlreadyExists", "22N70"},
    {v1::SEMANTIC, "SchemaError", "ConstraintDropFailed",
     "DatabaseError.Schema.ConstraintDropFailed", "50N12"},
    {v1::SEMANTIC, "ProcedureError", "ProcedureCallFailed",
     "ClientError.Procedure.ProcedureCallFailed", "52N37"},
    {v1::SEMANTIC, "", "", "ClientError.Statement.SemanticError", "42000"},
    {v1::SEMANTIC, "", "", "DatabaseError.Transaction.TransactionStartFailed", "42000"},
    {v1::SEMANTIC, "", "", "DatabaseError.General.UnknownError", "50N42"},
};

void TryErrorCode(Random& rng, TrialReport& report) {
  ScriptedSession session("an error", rng, report);
  session.Greet();
  const DocumentedError& row = OneOf(rng, kDocumentedErrors);
  const absl::string_view code = row.code;
  v1::ClientResponse response = FailedResponse(row.reason);
  v1::ErrorInfo& error = *response.mutable_error();
  error.set_error_type(row.type);
  error.set_error_detail(row.detail);
  if (absl::EndsWith(code, "NotALeader") || (code == kNotAvailable && rng.Chance(1, 2))) {
    error.mutable_redirect();
  }
  if (absl::EndsWith(code, "StartFailed")) error.set_neo4j_code(row.code);
  if (absl::EndsWith(code, "UnknownError")) {
    error.set_code(static_cast<int32_t>(
        OneOf(rng, {absl::StatusCode::kInternal, absl::StatusCode::kDataLoss})));
  }
  session.Post("RUN", RunFields());
  session.Take(v1::ClientRequest::kQuery).reply(response);
  const v1::Value failure = session.ExpectFailure(code);
  report.ExpectEqual("the message", "the cause", WireEntry(failure, "message").string_value());
  report.Expect(session.closed == (row.reason == v1::NOT_LOGGED_IN),
                "only a lost login closes the connection");
  if (session.version < 57) return;
  report.ExpectEqual("the GQL status", row.status, WireEntry(failure, "gql_status").string_value());
  // Drivers decide by the classification whether they repeat the transaction.
  report.ExpectEqual(
      "the classification",
      absl::AsciiStrToUpper(absl::StrReplaceAll(code.substr(0, code.find('.')), {{"E", "_E"}})),
      WireEntry(WireEntry(failure, "diagnostic_record"), "_classification").string_value());
}

// Returns the summary that the driver gets for this answer.
v1::Value SummaryOf(ScriptedSession& session, const v1::ClientResponse& response,
                    const WireEntries& extra = {}) {
  session.Post("RUN", RunFields(extra));
  session.Take(v1::ClientRequest::kQuery).reply(response);
  session.Post("PULL", FetchFields());
  return session.ExpectAnswers(response.rows().rows().empty() ? "SS" : "SRS");
}

void TryCountersAndPlan(Random& rng, TrialReport& report) {
  ScriptedSession session("a summary", rng, report);
  session.Greet();
  constexpr std::pair<v1::StatementKind, const char*> kTypes[] = {
      {v1::STATEMENT_READ, "r"},
      {v1::STATEMENT_WRITE, "w"},
      {v1::STATEMENT_READ_WRITE, "rw"},
      {v1::STATEMENT_SCHEMA, "s"},
      {v1::STATEMENT_UNSPECIFIED, "rw"}};
  const auto& [kind, type] = OneOf(rng, kTypes);
  const bool explained = kind == v1::STATEMENT_UNSPECIFIED || rng.Chance(1, 3);
  v1::ClientResponse response = RowsResponse(0, true, explained ? v1::STATEMENT_EXPLAIN : kind);
  if (explained) response.set_explained_kind(kind);
  response.set_commit_timestamp(12);
  v1::QueryCounters* const counters = response.mutable_rows()->mutable_counters();
  const auto* const fields = v1::QueryCounters::descriptor();
  const auto* const counted =
      fields->field(static_cast<int>(rng.Below(static_cast<uint64_t>(fields->field_count()))));
  v1::QueryCounters::GetReflection()->SetUInt64(counters, counted, 3);
  for (const uint32_t depth : {0u, 1u, 2u, 1u}) {
    v1::OperatorProfile* const step = response.mutable_rows()->add_profile();
    step->set_depth(depth);
    step->set_name(absl::StrCat(response.rows().profile_size()));
    step->set_rows(depth + 5);
  }
  const v1::Value summary = SummaryOf(session, response);
  report.ExpectEqual("the type", type, WireEntry(summary, "type").string_value());
  report.ExpectEqual("the bookmark", "graphdb:12", WireEntry(summary, "bookmark").string_value());
  const v1::Value& stats = WireEntry(summary, "stats");
  const std::string name = absl::StrReplaceAll(counted->name(), {{"_", "-"}});
  report.Expect(WireEntry(stats, name).int_value() == 3 && stats.map_value().entries_size() == 2 &&
                    WireEntry(stats, "contains-updates").bool_value(),
                "it does not have just the counter " + name);
  const v1::Value& root = WireEntry(summary, explained ? "plan" : "profile");
  std::string inputs;
  for (const v1::Value& input : WireEntry(root, "children").list_value().items()) {
    absl::StrAppend(&inputs, WireEntry(input, "operatorType").string_value(), ":",
                    WireEntry(input, "children").list_value().items_size(), ":",
                    WireEntry(input, "rows").int_value(), " ");
  }
  report.ExpectEqual("the inputs of the first operator",
                     explained ? "2:1:0 4:0:0 " : "2:1:6 4:0:6 ", inputs);
}

struct ShownNotifications {
  // Draws the options of one message, and notes what they replace.
  WireEntries DrawFilter(Random& rng) {
    WireEntries extra;
    if (rng.Chance(1, 2)) {
      severity = OneOf(rng, {"OFF", "WARNING", "INFORMATION"});
      extra.emplace_back("notifications_minimum_severity", WireText(severity));
    }
    if (rng.Chance(1, 2)) {
      hidden = OneOf(rng, {"UNRECOGNIZED", "PERFORMANCE", "GENERIC", "HINT"});
      extra.emplace_back(
          absl::StrCat("notifications_disabled_", OneOf(rng, {"categories", "classifications"})),
          WireList({WireText(hidden)}));
    }
    return extra;
  }

  std::string severity = "INFORMATION";
  std::string hidden;
};

void TryNotifications(Random& rng, TrialReport& report) {
  ScriptedSession session("notifications", rng, report);
  ShownNotifications of_hello;
  session.Greet(of_hello.DrawFilter(rng));
  for (int round = 0; round < 2; ++round) {
    ShownNotifications shown = of_hello;
    const WireEntries extra = shown.DrawFilter(rng);
    const uint64_t outcome = rng.Below(3);  // no rows, a row, or no columns
    v1::ClientResponse response = RowsResponse(outcome == 1 ? 1 : 0, true);
    if (outcome == 2) response.mutable_rows()->clear_columns();
    std::vector<std::string> due;
    const bool has_statuses = session.version >= 56;
    if (has_statuses && outcome == 0) due.emplace_back("02000");
    for (const auto& [code, category] :
         {std::pair("UnknownLabelWarning", "UNRECOGNIZED"), std::pair("JsonFileSkipped", "GENERIC"),
          std::pair("CartesianProduct", "PERFORMANCE")}) {
      v1::Notification* const added = response.mutable_rows()->add_notifications();
      added->set_code(code);
      added->set_line(static_cast<uint32_t>(rng.Below(2)));
      const bool informs = added->code() == "CartesianProduct";
      if (has_statuses && informs && outcome > 0)
        due.emplace_back(outcome == 1 ? "00000" : "00001");
      if (shown.severity == "OFF" || (informs && shown.severity == "WARNING")) continue;
      if (shown.hidden == category) continue;
      due.push_back(absl::StrCat("Neo.ClientNotification.Statement.", code, "@", added->line()));
    }
    const v1::Value summary = SummaryOf(session, response, extra);
    std::vector<std::string> told;
    for (const v1::Value& one :
         WireEntry(summary, has_statuses ? "statuses" : "notifications").list_value().items()) {
      const std::string& code = WireEntry(one, has_statuses ? "neo4j_code" : "code").string_value();
      const v1::Value& position = has_statuses
                                      ? WireEntry(WireEntry(one, "diagnostic_record"), "_position")
                                      : WireEntry(one, "position");
      told.push_back(code.empty()
                         ? WireEntry(one, "gql_status").string_value()
                         : absl::StrCat(code, "@", WireEntry(position, "line").int_value()));
    }
    report.ExpectEqual("those shown", absl::StrJoin(due, " "), absl::StrJoin(told, " "));
  }
}

struct DueRoutes {
  std::vector<std::string> addresses;
  int64_t seconds = 30;
};

DueRoutes DrawClusterStatus(const std::string& asked, Random& rng, v1::ClusterStatus* status) {
  DueRoutes due;
  const int64_t nodes = rng.Between(1, 4);
  const bool has_leader = rng.Chance(1, 2);
  int64_t reached = 0;
  for (int64_t i = 0; i < nodes; ++i) {
    v1::NodeStatus* const node = status->add_nodes();
    node->set_meta_leader(has_leader && i == nodes - 1);
    node->set_health(OneOf(rng, {v1::HEALTHY, v1::HEALTHY, v1::DEGRADED, v1::UNREACHABLE,
                                 v1::UNREACHABLE, v1::NODE_DRAINING, v1::NODE_FORMING}));
    if (rng.Chance(7, 8)) node->set_bolt_address(absl::StrCat("node", i));
    reached += node->health() == v1::UNREACHABLE ? 0 : 1;
    if (node->health() != v1::HEALTHY && node->health() != v1::DEGRADED) {
      due.seconds = 5;
    } else if (!node->bolt_address().empty()) {
      due.addresses.push_back(nodes == 1 && !asked.empty() ? asked : node->bolt_address());
    }
  }
  if (!has_leader && reached <= nodes / 2) due.addresses.clear();
  v1::MigrationRoute* const route = status->mutable_migration();
  route->set_role(OneOf(
      rng, {v1::MigrationRoute::NONE, v1::MigrationRoute::PRIMARY, v1::MigrationRoute::FOLLOWER}));
  if (rng.Chance(1, 2)) return due;
  route->add_other_side_bolt("other");
  return route->role() == v1::MigrationRoute::FOLLOWER ? DueRoutes{{"other"}} : due;
}

void TryRoutes(Random& rng, TrialReport& report) {
  std::optional<bolt::OwnRoute> own;
  if (rng.Chance(1, 4)) own = {"proxy", rng.Chance(1, 2)};
  ScriptedSession session("a routing table", rng, report, own);
  const bool of_javascript = rng.Chance(1, 2);
  const v1::Value product = WireText(of_javascript ? "neo4j-javascript/5" : "neo4j-python/5");
  const v1::Value hello = session.Greet({{"bolt_agent", WireMap({{"product", product}})}});
  const bool guesses = !of_javascript || own.has_value();
  report.Expect(WireEntry(WireEntry(hello, "hints"), "ssr.enabled").bool_value() == guesses,
                "the hint ssr.enabled is wrong");
  const std::string asked = OneOf(rng, {"", "asked"});
  const std::string database = OneOf(rng, {"", "graphdb"});
  session.Post("ROUTE", {WireMap({{"address", WireText(asked)}}), WireList({}),
                         WireMap({{"db", WireText(database)}})});
  DueRoutes due;
  if (own.has_value()) {
    due.addresses = {own->is_default && !asked.empty() ? asked : own->address};
  } else if (rng.Chance(1, 8)) {
    session.Take(v1::ClientRequest::kAdmin).reply(FailedResponse(v1::FORMING));
  } else {
    v1::ClientResponse response;
    response.set_last(true);
    due = DrawClusterStatus(asked, rng, response.mutable_admin()->mutable_cluster_status());
    session.Take(v1::ClientRequest::kAdmin).reply(response);
  }
  if (due.addresses.empty()) return void(session.ExpectFailure(kNotAvailable));
  const v1::Value table = WireEntry(session.ExpectAnswers("S"), "rt");
  report.ExpectEqual("its lifetime", due.seconds, WireEntry(table, "ttl").int_value());
  report.ExpectEqual("its database", database.empty() && guesses ? "neo4j" : database,
                     WireEntry(table, "db").string_value());
  const v1::ListValue& roles = WireEntry(table, "servers").list_value();
  report.ExpectEqual("its roles", 3, roles.items_size());
  for (const v1::Value& role : roles.items()) {
    std::vector<std::string> told;
    for (const v1::Value& address : WireEntry(role, "addresses").list_value().items()) {
      told.push_back(address.string_value());
    }
    report.ExpectEqual("its nodes", absl::StrJoin(due.addresses, " "), absl::StrJoin(told, " "));
  }
}

}  // namespace

void TryBoltAnswers(Random& rng, TrialReport& report) {
  for (int i = 0; i < kBoltAnswerRounds && report.ok(); ++i) {
    TryErrorCode(rng, report);
    TryRoutes(rng, report);
    (i % 2 == 0 ? TryCountersAndPlan : TryNotifications)(rng, report);
  }
}

}  // namespace graphdb::sim
