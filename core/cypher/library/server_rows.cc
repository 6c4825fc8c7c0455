#include "core/cypher/library/server_rows.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/library/builtin_procedures.h"

namespace graphdb::cypher {
namespace {

constexpr absl::string_view kDatabaseAlias = "graphdb";
constexpr absl::string_view kSystemDatabase = "system";

Datum Text(absl::string_view text) { return Datum::String(std::string(text)); }

Datum CountDatum(uint64_t count) { return Datum::Integer(static_cast<int64_t>(count)); }

// ISO 8601, in UTC.
Datum StartTimeText(int64_t unix_ms) {
  const absl::CivilSecond time = absl::CivilSecond(1970, 1, 1) + unix_ms / 1000;
  return Datum::String(absl::StrFormat("%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", time.year(),
                                       time.month(), time.day(), time.hour(), time.minute(),
                                       time.second(), unix_ms % 1000));
}

Datum ElapsedDuration(uint64_t ms) {
  return Datum::OfTemporal({.kind = graph::TemporalKind::kDuration,
                            .seconds = static_cast<int64_t>(ms / 1000),
                            .nanos = static_cast<int32_t>(ms % 1000 * 1'000'000)});
}

DatumMap DatabaseRow(const ServerInfo& server, bool system) {
  const bool read_only = server.read_only && !system;
  return {{"name", Text(system ? kSystemDatabase : kDefaultDatabase)},
          {"type", Text(system ? "system" : "standard")},
          {"aliases", Datum::List(system ? DatumList() : DatumList{Text(kDatabaseAlias)})},
          {"access", Text(read_only ? "read-only" : "read-write")},
          {"databaseID", system ? Datum() : Text(server.database_id)},
          {"serverID", Text(server.server_id)},
          {"address", server.address.empty() ? Datum() : Text(server.address)},
          {"role", Text("primary")},
          {"writer", Datum::Boolean(!read_only)},
          {"requestedStatus", Text("online")},
          {"currentStatus", Text("online")},
          {"statusMessage", Text("")},
          {"default", Datum::Boolean(!system)},
          {"home", Datum::Boolean(!system)},
          {"constituents", Datum::List({})},
          {"options", Datum::Map({})}};
}

Datum DescriptionOf(absl::Span<const Field> fields) {
  DatumList entries;
  for (const Field& field : fields) {
    DatumMap entry = {{"name", Text(field.name)},
                      {"type", Text(field.type)},
                      {"description", Text("")},
                      {"isDeprecated", Datum::Boolean(false)}};
    if (!field.default_value.empty()) entry["default"] = Text(field.default_value);
    entries.push_back(Datum::Map(std::move(entry)));
  }
  return Datum::List(std::move(entries));
}

// The columns that functions and procedures share.
DatumMap CallableRow(const Signature& signature, absl::string_view description, bool for_readers) {
  DatumList roles = {Text("admin"), Text("reader"), Text("writer")};
  if (!for_readers) roles.erase(roles.begin() + 1);
  return {{"name", Text(signature.name)},
          {"description", Text(description)},
          {"signature", Text(signature.text)},
          {"argumentDescription", DescriptionOf({signature.arguments.data(), signature.count})},
          {"rolesExecution", Datum::List(std::move(roles))},
          {"rolesBoostedExecution", Datum::List({})},
          {"isDeprecated", Datum::Boolean(false)}};
}

std::vector<DatumMap> SortedByName(std::vector<DatumMap> rows) {
  std::sort(rows.begin(), rows.end(), [](const DatumMap& a, const DatumMap& b) {
    return a.at("name").string() < b.at("name").string();
  });
  return rows;
}

}  // namespace

std::vector<DatumMap> DatabaseRows(const ServerInfo& server, absl::string_view name) {
  const auto is = [name](absl::string_view known) {
    return name.empty() || absl::EqualsIgnoreCase(name, known);
  };
  std::vector<DatumMap> rows;
  if (is(kDefaultDatabase) || is(kDatabaseAlias)) rows.push_back(DatabaseRow(server, false));
  if (is(kSystemDatabase)) rows.push_back(DatabaseRow(server, true));
  return rows;
}

std::vector<DatumMap> UserRows(const ServerInfo& server, bool only_current) {
  std::vector<DatumMap> rows;
  for (const UserInfo& user : server.users) {
    if (only_current && user.name != server.current_user) continue;
    rows.push_back({{"user", Text(user.name)},
                    {"roles", Datum::List({Text(user.role)})},
                    {"passwordChangeRequired", Datum::Boolean(false)},
                    {"suspended", Datum::Boolean(false)}});
  }
  return rows;
}

std::vector<DatumMap> SettingRows(const ServerInfo& server, const std::vector<std::string>* names) {
  std::vector<DatumMap> rows;
  for (const SettingInfo& setting : server.settings) {
    if (names != nullptr && std::count(names->begin(), names->end(), setting.name) == 0) continue;
    rows.push_back({{"name", Text(setting.name)},
                    {"value", Text(setting.value)},
                    {"isDynamic", Datum::Boolean(false)},
                    {"description", Text(setting.description)},
                    {"startupValue", Text(setting.value)},
                    {"isDeprecated", Datum::Boolean(false)}});
  }
  return rows;
}

// A row stands for one request, so the columns of the query repeat those of the transaction.
DatumMap TransactionRow(const StatementInfo& statement) {
  const Datum started = StartTimeText(statement.started_unix_ms);
  const Datum elapsed = ElapsedDuration(statement.elapsed_ms);
  return {{"database", Text(kDefaultDatabase)},
          {"transactionId", Text(statement.id)},
          {"currentQueryId", Text(statement.id)},
          {"outerTransactionId", Text("")},
          {"connectionId", Text("")},
          {"clientAddress", Text("")},
          {"username", Text(statement.user)},
          {"metaData", Datum::Map(statement.metadata)},
          {"node", Text(statement.node)},
          {"currentQuery", Text(statement.text)},
          {"status", Text(statement.status)},
          {"currentQueryStatus", Text(statement.waiting_for.empty() ? "running" : "waiting")},
          {"statusDetails", Text(statement.progress)},
          {"startTime", started},
          {"currentQueryStartTime", started},
          {"elapsedTime", elapsed},
          {"currentQueryElapsedTime", elapsed},
          {"estimatedUsedHeapMemory", CountDatum(statement.memory_bytes)},
          {"currentQueryAllocatedBytes", CountDatum(statement.memory_bytes)},
          {"conflicts", CountDatum(statement.conflicts)},
          {"waitingFor", statement.waiting_for.empty() ? Datum() : Text(statement.waiting_for)}};
}

DatumMap TerminationRow(absl::string_view id, const Termination& termination) {
  return {{"transactionId", Text(id)},
          {"message", Text(termination.message)},
          {"username", Text(termination.user)}};
}

std::vector<DatumMap> ProcedureRows() {
  static constexpr absl::string_view kModes[] = {"READ", "WRITE", "SCHEMA", "DBMS"};
  std::vector<DatumMap> rows;
  for (const BuiltinProcedure* procedure : BuiltinProcedures()) {
    const bool for_readers = !procedure->writes() && !procedure->Has(kReadsFiles);
    DatumMap& row =
        rows.emplace_back(CallableRow(procedure->signature, procedure->description, for_readers));
    row["mode"] = Text(kModes[static_cast<size_t>(procedure->mode)]);
    row["worksOnSystem"] = Datum::Boolean(for_readers);
    row["returnDescription"] = DescriptionOf(procedure->signature.Columns());
    row["admin"] = Datum::Boolean(false);
    row["option"] = Datum::Map({{"deprecated", Datum::Boolean(false)}});
  }
  return SortedByName(std::move(rows));
}

std::vector<DatumMap> FunctionRows(bool built_in, bool of_library) {
  std::vector<DatumMap> rows;
  for (const FunctionSpec* function : BuiltinFunctions()) {
    const FunctionSpec& spec = *function;
    const bool is_built_in = !absl::StartsWith(spec.name, "apoc.");
    if (spec.unlisted || !(is_built_in ? built_in : of_library)) continue;
    DatumMap& row = rows.emplace_back(CallableRow(spec.signature, spec.description, true));
    row["category"] = Text(spec.category);
    row["isBuiltIn"] = Datum::Boolean(is_built_in);
    row["returnDescription"] = Text(spec.signature.result);
    row["aggregating"] = Datum::Boolean(spec.kind == FunctionKind::kAggregate);
  }
  return SortedByName(std::move(rows));
}

}  // namespace graphdb::cypher
