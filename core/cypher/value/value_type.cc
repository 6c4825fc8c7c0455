#include "core/cypher/value/value_type.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

// NOLINTBEGIN(misc-no-recursion): the depth of values and of types is limited.
namespace graphdb::cypher {
namespace {

// valueType() names more kinds of inner lists than this LIST<ANY>.
constexpr size_t kListTypesMax = 32;

constexpr absl::string_view kNames[] = {
    "BOOLEAN",        "STRING",     "INTEGER",    "FLOAT",
    "DATE",           "LOCAL TIME", "ZONED TIME", "LOCAL DATETIME",
    "ZONED DATETIME", "DURATION",   "POINT",      "NODE",
    "RELATIONSHIP",   "MAP",        "LIST<ANY>",  "PATH"};

uint32_t KindOf(const Datum& value) {
  // By Datum::Kind. Bytes count as a list of integers.
  constexpr uint32_t kKinds[] = {ValueType::kNull,         ValueType::kBoolean, ValueType::kInteger,
                                 ValueType::kFloat,        ValueType::kString,  ValueType::kAnyList,
                                 ValueType::kAnyList,      ValueType::kMap,     ValueType::kNode,
                                 ValueType::kRelationship, ValueType::kPath,    0,
                                 ValueType::kPoint};
  if (!value.is_temporal()) return kKinds[static_cast<size_t>(value.kind())];
  return ValueType::kDate << (static_cast<unsigned>(value.temporal().kind) - 1);
}

}  // namespace

ValueType ValueType::Of(const Datum& value) {
  if (value.is_bytes()) return {0, {{kInteger}}};
  if (!value.is_list()) return {KindOf(value)};
  ValueType items;
  for (const Datum& item : value.list()) {
    items.Add(Of(item));
    if (items.lists.size() > kListTypesMax) items.Add({kAnyList});
  }
  ValueType list;
  list.lists.push_back(std::move(items));
  return list;
}

ValueType ValueType::PropertyValue() {
  ValueType type{kStorable | kNull};
  for (uint32_t kind = 1; kind < kStorable; kind *= 2) type.lists.push_back({kind});
  return type;
}

void ValueType::Add(ValueType other) {
  kinds |= other.kinds;
  for (ValueType& items : other.lists) {
    const auto covers = [&items](const ValueType& known) { return known.Covers(items); };
    if (std::any_of(lists.begin(), lists.end(), covers)) continue;
    std::erase_if(lists, [&items](const ValueType& known) { return items.Covers(known); });
    lists.push_back(std::move(items));
  }
  if ((kinds & kAnyList) != 0) lists.clear();
}

bool ValueType::Covers(const ValueType& other) const {
  if ((other.kinds & ~kinds) != 0) return false;
  return (kinds & kAnyList) != 0 ||
         std::all_of(other.lists.begin(), other.lists.end(), [this](const ValueType& items) {
           return std::any_of(lists.begin(), lists.end(),
                              [&items](const ValueType& own) { return own.Covers(items); });
         });
}

bool ValueType::Matches(const Datum& value) const {
  if ((kinds & KindOf(value)) != 0) return true;
  if (value.is_bytes()) return Covers(Of(value));
  return value.is_list() &&
         std::any_of(lists.begin(), lists.end(), [&value](const ValueType& items) {
           return std::all_of(value.list().begin(), value.list().end(),
                              [&items](const Datum& item) { return items.Matches(item); });
         });
}

std::string ValueType::Text() const {
  const absl::string_view suffix = (kinds & kNull) != 0 ? "" : " NOT NULL";
  if ((kinds | kNull) == kAny) return absl::StrCat("ANY", suffix);
  std::vector<std::string> parts;
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if ((kinds >> i & 1) != 0) parts.push_back(absl::StrCat(kNames[i], suffix));
    if (uint32_t{1} << i != kAnyList) continue;
    for (const ValueType& items : lists) {
      parts.push_back(absl::StrCat("LIST<", items.Text(), ">", suffix));
    }
  }
  if (parts.empty()) return kinds == kNull ? "NULL" : "NOTHING";
  return absl::StrJoin(parts, " | ");
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
