// Signature: the name, the arguments and the result of a function or procedure, parsed at compile
// time from the text that SHOW FUNCTIONS and SHOW PROCEDURES display:
//
//   name(required :: TYPE, [optional :: TYPE], defaulted = "literal" :: TYPE) :: RESULT
//
// The result of a procedure is a list of columns in parentheses, or is left out.
//
// Value types and pure functions; thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/value/static_type.h"

namespace graphdb::cypher {

// An argument, or a column of a procedure.
struct Field {
  absl::string_view name = {};
  absl::string_view type = {};
  absl::string_view default_value = {};  // a literal; empty if there is none
  bool optional = false;
  StaticType kinds = {};
};

namespace signature_internal {

constexpr bool IsAt(absl::string_view text, size_t at, absl::string_view part) {
  for (size_t i = 0; i < part.size(); ++i) {
    if (at + i >= text.size() || text[at + i] != part[i]) return false;
  }
  return true;
}

// Removes and returns what precedes the first `separator` outside quotes and brackets.
constexpr absl::string_view TakeUntil(absl::string_view& text, absl::string_view separator) {
  size_t at = 0;
  bool quoted = false;
  for (int depth = 0; at < text.size(); ++at) {
    if (!quoted && depth == 0 && IsAt(text, at, separator)) break;
    const char c = text[at];
    if (c == '"') quoted = !quoted;
    if (!quoted && (c == '(' || c == '[' || c == '{' || c == '<')) ++depth;
    if (!quoted && (c == ')' || c == ']' || c == '}' || c == '>')) --depth;
  }
  const absl::string_view taken = text.substr(0, at);
  text = text.substr(at == text.size() ? at : at + separator.size());
  return taken;
}

constexpr KindMask KindOf(absl::string_view name) {
  struct Named {
    absl::string_view prefix;
    KindMask kinds;
  };
  constexpr Named kNames[] = {
      {"ANY", kAnyBits},       {"NULL", kNullBit},         {"BOOLEAN", kBooleanBit},
      {"FLOAT", kFloatBit},    {"INTEGER", kIntegerBit},   {"STRING", kStringBit},
      {"LIST<", kListBit},     {"MAP", kMapBit},           {"NODE", kNodeBit},
      {"PATH", kPathBit},      {"POINT", kPointBit},       {"RELATIONSHIP", kRelationshipBit},
      {"DATE", kTemporalBit},  {"DURATION", kTemporalBit}, {"LOCAL ", kTemporalBit},
      {"ZONED ", kTemporalBit}};
  for (const Named& named : kNames) {
    if (IsAt(name, 0, named.prefix)) return named.kinds;
  }
  return kAnyBits;
}

constexpr StaticType KindsOf(absl::string_view type) {
  constexpr size_t kListPrefix = 5;  // "LIST<"
  StaticType kinds{0, kAnyBits};
  while (!type.empty()) {
    const absl::string_view one = TakeUntil(type, " | ");
    kinds.mask |= KindOf(one);
    if (KindOf(one) != kListBit) continue;
    kinds.element = 0;
    for (auto items = one.substr(kListPrefix, one.size() - kListPrefix - 1); !items.empty();) {
      kinds.element |= KindOf(TakeUntil(items, " | "));
    }
  }
  return kinds;
}

constexpr Field FieldOf(absl::string_view text) {
  Field field;
  if (text[0] == '[') {
    field.optional = true;
    text = text.substr(1, text.size() - 2);
  }
  field.default_value = TakeUntil(text, " :: ");
  field.name = TakeUntil(field.default_value, " = ");
  field.optional = field.optional || !field.default_value.empty();
  field.type = text;
  field.kinds = KindsOf(text);
  return field;
}

}  // namespace signature_internal

struct Signature {
  static constexpr size_t kArgumentsMax = 6;

  constexpr explicit Signature(absl::string_view whole) : text(whole), result(whole) {
    using signature_internal::TakeUntil;
    name = TakeUntil(result, "(");
    for (absl::string_view list = TakeUntil(result, ")"); !list.empty(); ++count) {
      arguments.at(count) = signature_internal::FieldOf(TakeUntil(list, ", "));
      if (!arguments.at(count).optional) ++required;
    }
    TakeUntil(result, " :: ");
  }

  // Of a procedure.
  std::vector<Field> Columns() const {
    std::vector<Field> columns;
    absl::string_view list = result.empty() ? result : result.substr(1, result.size() - 2);
    while (!list.empty()) {
      columns.push_back(signature_internal::FieldOf(signature_internal::TakeUntil(list, ", ")));
    }
    return columns;
  }

  absl::string_view text;
  absl::string_view result;
  absl::string_view name = {};
  std::array<Field, kArgumentsMax> arguments = {};
  size_t count = 0;
  size_t required = 0;
};

}  // namespace graphdb::cypher
