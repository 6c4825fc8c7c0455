// ValueType: a type of Cypher as `IS ::` tests it and valueType() names it.
//
// Value type and pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

struct ValueType {
  // In the order in which a union is written.
  enum Kind : uint32_t {
    kBoolean = 1 << 0,
    kString = 1 << 1,
    kInteger = 1 << 2,
    kFloat = 1 << 3,
    kDate = 1 << 4,
    kLocalTime = 1 << 5,
    kZonedTime = 1 << 6,
    kLocalDateTime = 1 << 7,
    kZonedDateTime = 1 << 8,
    kDuration = 1 << 9,
    kPoint = 1 << 10,
    kNode = 1 << 11,
    kRelationship = 1 << 12,
    kMap = 1 << 13,
    kAnyList = 1 << 14,
    kPath = 1 << 15,
    kNull = 1 << 16,
  };
  static constexpr uint32_t kStorable = kNode - 1;
  static constexpr uint32_t kAny = 2 * kNull - 1;

  static ValueType Of(const Datum& value);
  static ValueType PropertyValue();

  // Makes it the union of both.
  void Add(ValueType other);
  bool Covers(const ValueType& other) const;
  bool Matches(const Datum& value) const;
  // For example "LIST<INTEGER | STRING> NOT NULL".
  std::string Text() const;

  uint32_t kinds = 0;
  std::vector<ValueType> lists = {};  // the types of the items of the lists that it allows
};

}  // namespace graphdb::cypher
