#include "prod/cli/csv_import/header.h"

#include <initializer_list>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/graph/codec.h"
#include "core/graph/point.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cli::csv {
namespace {

using Names = std::initializer_list<absl::string_view>;

bool IsOneOf(absl::string_view word, Names names) {
  return absl::c_any_of(
      names, [word](absl::string_view name) { return absl::EqualsIgnoreCase(word, name); });
}

std::optional<Role> RoleNamed(absl::string_view name) {
  if (IsOneOf(name, {"id"})) return Role::kId;
  if (IsOneOf(name, {"label"})) return Role::kLabel;
  if (IsOneOf(name, {"start_id"})) return Role::kStart;
  if (IsOneOf(name, {"end_id"})) return Role::kEnd;
  if (IsOneOf(name, {"type"})) return Role::kType;
  if (IsOneOf(name, {"ignore"})) return Role::kIgnored;
  return std::nullopt;
}

// Removes a bracketed suffix from `text` and returns its content.
absl::string_view TakeSuffix(absl::string_view* text, char open, char close) {
  const size_t begin = text->rfind(open);
  if (begin == absl::string_view::npos || text->back() != close) return "";
  const absl::string_view content = text->substr(begin + 1, text->size() - begin - 2);
  *text = absl::StripTrailingAsciiWhitespace(text->substr(0, begin));
  return absl::StripAsciiWhitespace(content);
}

absl::Status ApplyIdOption(absl::string_view key, absl::string_view value, Column* column) {
  // The label only tells neo4j-admin which index to use.
  if (IsOneOf(key, {"label"})) return absl::OkStatus();
  const std::optional<Type> type = TypeNamed(value);
  if (!IsOneOf(key, {"id-type"}) || (type != Type::kInteger && type != Type::kString)) {
    return absl::DataLossError("expected the option id-type:long or id-type:string");
  }
  column->type = *type;
  return absl::OkStatus();
}

absl::Status ApplyZoneOption(absl::string_view key, absl::string_view value, Column* column) {
  if (!IsOneOf(key, {"timezone"})) return absl::DataLossError("expected the option timezone");
  const absl::StatusOr<graph::Zone> zone = graph::ParseZone(value);
  if (!zone.ok()) return absl::DataLossError(absl::StrCat("but ", zone.status().message()));
  column->defaults.zone = *zone;
  if (column->type != Type::kTime) return absl::OkStatus();
  // A time has no date from which to tell summer from winter.
  constexpr int64_t kJanuary2025 = 1'736'899'200;
  constexpr int64_t kJuly2025 = 1'752'537'600;
  const int32_t offset = graph::AtInstant(kJanuary2025, 0, *zone).offset;
  column->defaults.zone = {.offset = offset};
  if (graph::AtInstant(kJuly2025, 0, *zone).offset == offset) return absl::OkStatus();
  return absl::DataLossError(
      "but the offset of that zone depends on the date, which a time lacks; write an offset, as in "
      "{timezone:+02:00}");
}

absl::Status ApplyPointOption(absl::string_view key, absl::string_view value, Column* column) {
  graph::Point point;
  if (IsOneOf(key, {"srid"}) && absl::SimpleAtoi(value, &point.srid)) {
    value = graph::CrsName(point);
  }
  column->defaults.crs = std::string(value);
  if (IsOneOf(key, {"crs", "srid"}) && graph::IsCrsName(value)) return absl::OkStatus();
  return absl::DataLossError(
      "expected the option crs with WGS-84, WGS-84-3D, cartesian or cartesian-3D, or srid with the "
      "number of one of these");
}

absl::Status ApplyOption(absl::string_view key, absl::string_view value, Column* column) {
  if (column->role == Role::kId) return ApplyIdOption(key, value, column);
  if (column->type == Type::kPoint) return ApplyPointOption(key, value, column);
  if (column->type == Type::kTime || column->type == Type::kDateTime) {
    return ApplyZoneOption(key, value, column);
  }
  if (column->type < Type::kDate) return absl::OkStatus();
  return absl::DataLossError("but only the types time, datetime and point take options in braces");
}

// `options` is the text between a title's braces.
absl::Status ApplyOptions(absl::string_view options, Column* column) {
  const std::string bare = absl::StrReplaceAll(options, {{"'", ""}, {"\"", ""}});
  for (const absl::string_view option : absl::StrSplit(bare, ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(option, absl::MaxSplits(':', 1));
    GRAPHDB_RETURN_IF_ERROR(ApplyOption(absl::StripAsciiWhitespace(parts.first),
                                        absl::StripAsciiWhitespace(parts.second), column));
  }
  return absl::OkStatus();
}

// Returns false unless the title is one of Gremlin's.
bool ParseGremlinColumn(const HeaderOptions& options, Column* column) {
  const bool nodes = options.kind == Kind::kNodes;
  if (IsOneOf(column->title, {"~id"})) {
    column->role = nodes ? Role::kId : Role::kProperty;
    column->property = "~id";
    column->type = options.id_type.value_or(Type::kString);
    return true;
  }
  if (IsOneOf(column->title, {"~label"})) column->role = nodes ? Role::kLabel : Role::kType;
  if (IsOneOf(column->title, {"~from"})) column->role = Role::kStart;
  if (IsOneOf(column->title, {"~to"})) column->role = Role::kEnd;
  return column->role != Role::kProperty;
}

// Returns whether the title says more than a name.
absl::StatusOr<bool> ParseColumn(const HeaderOptions& options, Column* column) {
  if (ParseGremlinColumn(options, column)) return true;
  absl::string_view text = column->title;
  // The options may stand before or after the other suffixes.
  absl::string_view braced = TakeSuffix(&text, '{', '}');
  column->array = absl::ConsumeSuffix(&text, "[]");
  const absl::string_view id_space = TakeSuffix(&text, '(', ')');
  if (braced.empty()) braced = TakeSuffix(&text, '{', '}');
  const size_t colon = text.rfind(':');
  if (colon == absl::string_view::npos) {
    column->array = false;
    column->property = column->title;
    if (column->title.empty()) column->role = Role::kUnnamed;
    return false;
  }
  const absl::string_view name = absl::StripAsciiWhitespace(text.substr(0, colon));
  const absl::string_view word = absl::StripAsciiWhitespace(text.substr(colon + 1));
  if (const std::optional<Role> role = RoleNamed(word)) {
    column->role = *role;
    column->id_space = std::string(id_space);
    column->array = false;
    if (*role != Role::kId) return true;
    column->property = std::string(name);
    column->type = options.id_type.value_or(Type::kString);
    GRAPHDB_RETURN_IF_ERROR(ApplyOptions(braced, column));
    return true;
  }
  const std::optional<Type> type = TypeNamed(word);
  if (!type.has_value()) {
    return absl::DataLossError(
        "expected a type after the last colon, such as string, int, float, boolean or string[], or "
        "one of ID, LABEL, START_ID, END_ID, TYPE and IGNORE");
  }
  if (name.empty()) return absl::DataLossError("expected a property name before the colon");
  column->property = std::string(name);
  column->type = *type;
  GRAPHDB_RETURN_IF_ERROR(ApplyOptions(braced, column));
  return true;
}

bool HasRole(const std::vector<Column>& columns, Role role) {
  return absl::c_any_of(columns, [role](const Column& column) { return column.role == role; });
}

// Gives `role` to the first column with one of the usual names, unless a column has it already.
void AssignByName(Role role, Names names, std::vector<Column>* columns) {
  if (HasRole(*columns, role)) return;
  for (Column& column : *columns) {
    if (column.role != Role::kProperty || column.array || !IsOneOf(column.property, names))
      continue;
    column.role = role;
    if (role != Role::kId) column.property.clear();
    return;
  }
}

void CompleteHeader(const HeaderOptions& options, bool plain, std::vector<Column>* columns) {
  if (options.kind == Kind::kRelationships) {
    AssignByName(Role::kStart, {"src", "source", "from", "start"}, columns);
    AssignByName(Role::kEnd, {"dst", "target", "to", "end"}, columns);
    if (!options.has_type) AssignByName(Role::kType, {"type", "label"}, columns);
  } else if (options.needs_ids) {
    AssignByName(Role::kId, {"id"}, columns);
  }
  const bool id_taken =
      absl::c_any_of(*columns, [](const Column& c) { return c.property == "id"; });
  for (Column& column : *columns) {
    if (column.property == "~id" && !id_taken) column.property = "id";
    if (options.id_type.has_value() && IsOneOf(column.title, {"id"})) {
      column.type = *options.id_type;
    } else if (plain && !column.property.empty()) {
      column.inference.emplace(TypeInference::Candidates{.numbers = true, .lists = false});
    }
  }
}

// `spaces` has the id space of the first column of each role.
absl::Status CheckColumn(const Column& column, Kind kind, std::map<Role, std::string>* spaces,
                         std::set<std::string>* properties) {
  const Role role = column.role;
  const bool of_relationships = role == Role::kStart || role == Role::kEnd || role == Role::kType;
  if (kind == Kind::kNodes && of_relationships) {
    return absl::DataLossError("which describes relationships; use --relationships for this file");
  }
  if (kind == Kind::kRelationships && (role == Role::kId || role == Role::kLabel)) {
    return absl::DataLossError("which describes nodes; use --nodes for this file");
  }
  const auto [space, first] = spaces->try_emplace(role, column.id_space);
  if (role == Role::kType && !first) {
    return absl::DataLossError("but an earlier column has the same purpose; keep one of them");
  }
  if ((of_relationships || role == Role::kId) && space->second != column.id_space) {
    return absl::DataLossError(
        "but an earlier column of the same id has another id space; give both the same");
  }
  if (column.property.empty()) return absl::OkStatus();
  if (!properties->insert(column.property).second) {
    return absl::DataLossError("but an earlier column has the same name; rename one of them");
  }
  return CheckName(column.property);
}

absl::Status InColumn(size_t index, const Column& column, const absl::Status& status) {
  return absl::DataLossError(absl::StrCat(", column ", index + 1, ": got the header '",
                                          Excerpt(column.title), "', ", status.message()));
}

}  // namespace

std::optional<Type> TypeNamed(absl::string_view name) {
  if (IsOneOf(name, {"int", "integer", "long", "short", "byte"})) return Type::kInteger;
  if (IsOneOf(name, {"float", "double"})) return Type::kFloat;
  if (IsOneOf(name, {"boolean", "bool"})) return Type::kBoolean;
  if (IsOneOf(name, {"string", "char"})) return Type::kString;
  for (const Type type : {Type::kDate, Type::kLocalTime, Type::kTime, Type::kLocalDateTime,
                          Type::kDateTime, Type::kDuration, Type::kPoint}) {
    if (IsOneOf(name, {TypeName(type)})) return type;
  }
  return std::nullopt;
}

absl::Status CheckName(absl::string_view name) {
  if (FirstInvalidUtf8(name).has_value()) {
    return absl::DataLossError(absl::StrCat("which is not UTF-8; ", prod::kEncodingAdvice));
  }
  if (!name.empty() && name.size() <= graph::kNameBytesMax) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("expected a name of 1 to ", graph::kNameBytesMax, " bytes"));
}

absl::StatusOr<std::vector<Column>> ParseHeader(const Row& row, const HeaderOptions& options) {
  std::vector<Column> columns(row.size());
  bool plain = true;
  for (size_t i = 0; i < row.size(); ++i) {
    columns[i].title = std::string(absl::StripAsciiWhitespace(row[i]));
    const absl::StatusOr<bool> annotated = ParseColumn(options, &columns[i]);
    if (!annotated.ok()) return InColumn(i, columns[i], annotated.status());
    plain = plain && !*annotated;
  }
  // A row with as many gaps as names is more likely a title or a row of headings than a header, so
  // a value to the right of its last name is an error.
  const auto named = [](const Column& column) { return column.role != Role::kUnnamed; };
  const bool sparse =
      columns.end() - absl::c_find_if(columns, named) >= 2 * absl::c_count_if(columns, named);
  while (sparse && columns.size() > 1 && !named(columns.back())) columns.pop_back();
  CompleteHeader(options, plain, &columns);
  GRAPHDB_RETURN_IF_ERROR(CheckColumns(columns, options));
  return columns;
}

absl::Status CheckColumns(const std::vector<Column>& columns, const HeaderOptions& options) {
  std::map<Role, std::string> spaces;
  std::set<std::string> properties;
  for (size_t i = 0; i < columns.size(); ++i) {
    const absl::Status status = CheckColumn(columns[i], options.kind, &spaces, &properties);
    if (!status.ok()) return InColumn(i, columns[i], status);
  }
  if (options.kind == Kind::kNodes) return absl::OkStatus();
  if (!spaces.contains(Role::kStart) || !spaces.contains(Role::kEnd)) {
    return absl::DataLossError(
        ": expected a header with the columns :START_ID and :END_ID, ~from and ~to, src and dst, "
        "or source and target");
  }
  if (!options.has_type && !spaces.contains(Role::kType)) {
    return absl::DataLossError(
        ": the header has no :TYPE column; add one, or write --relationships TYPE=FILE");
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cli::csv
