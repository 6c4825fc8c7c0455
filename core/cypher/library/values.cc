#include "core/cypher/library/values.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/iso_text.h"
#include "core/cypher/library/temporal_pattern.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher::library {
namespace {

std::string KeyOf(const Datum& value) {
  std::string key;
  AppendGroupKey(value, key);
  return key;
}

absl::StatusOr<graph::PropertyMap> StoredForm(const DatumMap& properties) {
  graph::PropertyMap stored;
  for (const auto& [key, value] : properties) {
    if (value.is_null() || (ToGraphValue(value, &stored[key]) && graph::IsStorable(stored[key])))
      continue;
    return RuntimeError(
        "TypeError", "InvalidPropertyType",
        absl::StrCat("property '", key, "' cannot hold ", WithArticle(value.kind())));
  }
  return stored;
}

}  // namespace

std::string PlainText(const Datum& value) {
  if (value.is_string()) return value.string();
  return value.is_temporal() ? IsoText(value.temporal()) : value.ToString();
}

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
std::string JavaText(const Datum& value, absl::string_view null_text) {
  const auto id = [](auto number) { return static_cast<int64_t>(number.value()); };
  std::vector<std::string> parts;
  switch (value.kind()) {
    case Datum::Kind::kNull:
      return std::string(null_text);
    case Datum::Kind::kTemporal:
      return graph::TemporalText(value.temporal());
    case Datum::Kind::kNode:
      return absl::StrCat("Node[", id(value.node()->node.id), "]");
    case Datum::Kind::kRelationship: {
      const graph::Relationship& hop = value.relationship()->relationship;
      return absl::StrCat("(", id(hop.start), ")-[", hop.type, ",", id(hop.id), "]->(", id(hop.end),
                          ")");
    }
    case Datum::Kind::kMap:
      for (const auto& [key, item] : value.map())
        parts.push_back(absl::StrCat(key, "=", JavaText(item, null_text)));
      return absl::StrCat("{", absl::StrJoin(parts, ", "), "}");
    case Datum::Kind::kList:
    case Datum::Kind::kBytes:
      for (const Datum& item : ConvertedToList(value)) parts.push_back(JavaText(item, null_text));
      return absl::StrCat("[", absl::StrJoin(parts, ", "), "]");
    default:
      return PlainText(value);
  }
}
// NOLINTEND(misc-no-recursion)

bool IsTruthy(const Datum& value) {
  if (value.is_boolean()) return value.boolean();
  if (value.is_number()) return value.number() != 0;
  if (!value.is_string()) return !value.is_null();
  const std::string& text = value.string();
  return !text.empty() && text != "0" && !absl::EqualsIgnoreCase(text, "false") &&
         !absl::EqualsIgnoreCase(text, "no");
}

DatumList ItemsOf(const Datum& value) {
  if (value.is_list()) return value.list();
  return value.is_null() ? DatumList() : DatumList(1, value);
}

DatumList ConvertedToList(const Datum& value) {
  if (!value.is_bytes()) return value.is_path() ? ElementsOf(value.path()) : ItemsOf(value);
  DatumList bytes;
  for (const char byte : value.bytes()) bytes.push_back(Datum::Integer(static_cast<int8_t>(byte)));
  return bytes;
}

DatumList ElementsOf(const PathData& path) {
  DatumList elements = {Datum::Node(path.nodes[0])};
  for (size_t i = 0; i < path.relationships.size(); ++i) {
    elements.push_back(Datum::Relationship(path.relationships[i]));
    elements.push_back(Datum::Node(path.nodes[i + 1]));
  }
  return elements;
}

OrderedEntries SortedIgnoringCase(const DatumMap& map) {
  std::multimap<std::string, const DatumMap::value_type*> sorted;
  for (const auto& entry : map) sorted.emplace(ToLowerCase(entry.first), &entry);
  OrderedEntries entries;
  for (const auto& [lower, entry] : sorted) entries.emplace_back(*entry);
  return entries;
}

void WarnOfOtherOptions(EvalContext& context, absl::string_view call, const Datum& config,
                        std::initializer_list<absl::string_view> known) {
  for (const auto& [key, value] : config.map()) {
    if (value.is_null() || std::ranges::find(known, key) != known.end()) continue;
    Warn(context, {"FunctionOptionIgnored", "A function has ignored an option",
                   absl::StrCat(call, "() ignores the option '", key, "'")});
  }
}

absl::Status AllowText(EvalContext& context, uint64_t bytes, uint64_t times) {
  if (times > 0 && bytes > context.limits->string_bytes_max / times) {
    return LimitError("string_bytes_max", "the result has more bytes than string_bytes_max");
  }
  return absl::OkStatus();
}

absl::Status AllowItems(EvalContext& context, uint64_t items, uint64_t times) {
  if (times > 0 && items > context.limits->list_items_max / times) {
    return LimitError("list_items_max", "the result has more items than list_items_max");
  }
  return absl::OkStatus();
}

ValueSet::ValueSet(const DatumList& values) {
  for (const Datum& value : values) Number(value);
}

absl::StatusOr<ValueSet> ValueSet::Of(EvalContext& context, const DatumList& values) {
  ValueSet set;
  for (const Datum& value : values) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, value));
    set.Number(value);
  }
  return set;
}

size_t ValueSet::Number(const Datum& value) {
  const std::string key = KeyOf(value);
  if (const size_t* const known = numbers_.Find(key)) return *known;
  const size_t number = size();
  return numbers_[key] = number;
}

bool ValueSet::Contains(const Datum& value) const { return numbers_.Contains(KeyOf(value)); }

Datum Config::Get(absl::string_view key) const {
  const auto found = map_.find(key);
  return found == map_.end() ? Datum() : found->second;
}

bool Config::Flag(absl::string_view key, bool otherwise) const {
  const Datum value = Get(key);
  return value.is_null() ? otherwise : IsTruthy(value);
}

// A driver for JavaScript sends whole numbers as floats.
int64_t Config::Integer(absl::string_view key, int64_t otherwise) {
  constexpr double kExactMax = 1e15;
  const Datum value = Get(key);
  if (value.is_integer()) return value.integer();
  if (value.is_float() && std::abs(value.number()) < kExactMax)
    return static_cast<int64_t>(value.number());
  if (int64_t parsed = 0; value.is_string() && absl::SimpleAtoi(value.string(), &parsed))
    return parsed;
  if (!value.is_null())
    status_.Update(InvalidArgument(call_, absl::StrCat("'", key, "' must be an integer")));
  return otherwise;
}

std::string Config::String(absl::string_view key, absl::string_view otherwise) {
  const Datum value = Get(key);
  if (value.is_string()) return value.string();
  if (!value.is_null())
    status_.Update(InvalidArgument(call_, absl::StrCat("'", key, "' must be a string")));
  return std::string(otherwise);
}

absl::StatusOr<Datum> VirtualNode(EvalContext& context, std::vector<std::string> labels,
                                  const DatumMap& properties) {
  auto record = std::make_shared<NodeRecord>();
  std::sort(labels.begin(), labels.end());
  labels.erase(std::unique(labels.begin(), labels.end()), labels.end());
  record->node = {ElementId(0 - ++context.virtual_elements), std::move(labels), {}};
  GRAPHDB_ASSIGN_OR_RETURN(record->node.properties, StoredForm(properties));
  record->is_virtual = true;
  return Datum::Node(std::move(record));
}

absl::StatusOr<Datum> VirtualRelationship(EvalContext& context, const Datum& start,
                                          std::string type, const DatumMap& properties,
                                          const Datum& end) {
  auto record = std::make_shared<RelationshipRecord>();
  record->relationship = {RelationshipId(0 - ++context.virtual_elements),
                          std::move(type),
                          start.node()->node.id,
                          end.node()->node.id,
                          {}};
  GRAPHDB_ASSIGN_OR_RETURN(record->relationship.properties, StoredForm(properties));
  record->virtual_ends = std::make_shared<std::pair<NodeRef, NodeRef>>(start.node(), end.node());
  return Datum::Relationship(std::move(record));
}

}  // namespace graphdb::cypher::library
