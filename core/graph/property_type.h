// The types that a type constraint allows, as a set of bits.
//
// Bits 0 to 10 are BOOLEAN, STRING, INTEGER, FLOAT, DATE, LOCAL TIME, ZONED TIME, LOCAL DATETIME,
// ZONED DATETIME, DURATION and POINT. The next eleven are the lists of those. The bits are stored.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/graph/value.h"

namespace graphdb::graph {

inline constexpr int kScalarTypes = 11;

inline bool IsPropertyType(uint32_t types) { return types != 0 && types >> 2 * kScalarTypes == 0; }

// An empty list has every list type, and a list with items of several types has none.
uint32_t TypesOf(const Value& value);
// Such as "INTEGER" and "LIST<STRING NOT NULL>".
std::vector<std::string> TypeNames(uint32_t types);
// The bit of one of those names, or 0.
uint32_t TypeNamed(absl::string_view name);

}  // namespace graphdb::graph
