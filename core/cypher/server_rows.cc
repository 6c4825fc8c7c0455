#include "core/cypher/server_rows.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/cypher/builtin_procedures.h"
#include "core/cypher/function_help.h"

namespace graphdb::cypher {
namespace {

constexpr absl::string_view kDatabaseAlias = "graphdb";
constexpr absl::string_view kSystemDatabase = "system";

Datum Text(absl::string_view text) { return Datum::String(std::string(text)); }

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

// The arguments or the results of a function or procedure.
class Fields {
 public:
  void Add(const BuiltinField& field, bool optional) {
    DatumMap entry = {{"name", Text(field.name)},
                      {"type", Text(field.type)},
                      {"description", Text("")},
                      {"isDeprecated", Datum::Boolean(false)}};
    std::string text = absl::StrCat(field.name, " :: ", field.type);
    if (optional) text = absl::StrCat("[", text, "]");
    if (!field.default_value.empty()) {
      entry["default"] = Text(field.default_value);
      text = absl::StrCat(field.name, " = ", field.default_value, " :: ", field.type);
    }
    texts_.push_back(std::move(text));
    entries_.push_back(Datum::Map(std::move(entry)));
  }
  std::string Signature() const { return absl::StrCat("(", absl::StrJoin(texts_, ", "), ")"); }
  Datum Description() const { return Datum::List(entries_); }

 private:
  std::vector<std::string> texts_;
  DatumList entries_;
};

Fields FieldsOf(absl::Span<const BuiltinField> all) {
  Fields fields;
  for (const BuiltinField& field : all) fields.Add(field, /*optional=*/false);
  return fields;
}

// For example "INTEGER | FLOAT". `items` is the type of the items of a list.
std::string TypeText(KindMask kinds, absl::string_view items = "ANY") {
  // Cypher has no name for "any temporal value".
  if ((kinds & kTemporalBit) != 0) return "ANY";
  std::vector<std::string> names;
  for (auto number = static_cast<uint8_t>(Datum::Kind::kBoolean);
       number <= static_cast<uint8_t>(Datum::Kind::kPoint); ++number) {
    const auto kind = static_cast<Datum::Kind>(number);
    if ((kinds & Bit(kind)) == 0) continue;
    names.push_back(kind == Datum::Kind::kList ? absl::StrCat("LIST<", items, ">")
                                               : absl::AsciiStrToUpper(KindName(kind)));
  }
  return absl::StrJoin(names, " | ");
}

// The columns that functions and procedures share. Every role may call all of them.
DatumMap CallableRow(absl::string_view name, absl::string_view description, const Fields& arguments,
                     absl::string_view result) {
  return {{"name", Text(name)},
          {"description", Text(description)},
          {"signature",
           Text(absl::StrCat(name, arguments.Signature(), result.empty() ? "" : " :: ", result))},
          {"argumentDescription", arguments.Description()},
          {"rolesExecution", Datum::List({Text("admin"), Text("reader"), Text("writer")})},
          {"rolesBoostedExecution", Datum::List({})},
          {"isDeprecated", Datum::Boolean(false)}};
}

DatumMap FunctionRow(const FunctionHelp& function) {
  const FunctionSpec& spec = function.spec;
  Fields arguments;
  int number = 0;
  for (const absl::string_view name : absl::StrSplit(function.arguments, ' ', absl::SkipEmpty())) {
    const std::string type = TypeText(number == 0 ? spec.first : spec.others);
    arguments.Add({name, type}, /*optional=*/number >= spec.args_min);
    ++number;
  }
  const std::string result = TypeText(spec.result.mask, TypeText(spec.result.element));
  DatumMap row = CallableRow(function.name, function.description, arguments, result);
  row["category"] = Text(function.category);
  row["isBuiltIn"] = Datum::Boolean(true);
  row["returnDescription"] = Text(result);
  row["aggregating"] = Datum::Boolean(spec.kind == FunctionKind::kAggregate);
  return row;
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

std::vector<DatumMap> ProcedureRows() {
  std::vector<DatumMap> rows;
  for (const BuiltinProcedure& procedure : BuiltinProcedures()) {
    const Fields results = FieldsOf(procedure.results);
    DatumMap& row = rows.emplace_back(
        CallableRow(procedure.name, procedure.description, FieldsOf(procedure.arguments),
                    procedure.results.empty() ? "" : results.Signature()));
    row["mode"] = Text(absl::StartsWith(procedure.name, "dbms.") ? "DBMS" : "READ");
    row["worksOnSystem"] = Datum::Boolean(true);
    row["returnDescription"] = results.Description();
    row["admin"] = Datum::Boolean(false);
    row["option"] = Datum::Map({{"deprecated", Datum::Boolean(false)}});
  }
  return rows;
}

std::vector<DatumMap> FunctionRows() {
  std::vector<DatumMap> rows;
  for (const FunctionHelp& function : AllFunctions()) rows.push_back(FunctionRow(function));
  return rows;
}

}  // namespace graphdb::cypher
