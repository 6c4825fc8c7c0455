// The temporal values, points and byte strings that the reference model knows. They are listed by
// hand in the order of ORDER BY, so the model needs no calendar and no rules for time zones.
//
// Plain values; thread-safe.
#pragma once

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace graphdb::sim {

struct NaiveConstantSpec {
  // The temporal types have the numbers of the client protocol.
  enum class Type : uint8_t {
    kBytes = 0,
    kDate = 1,
    kLocalTime = 2,
    kTime = 3,
    kLocalDateTime = 4,
    kDateTime = 5,
    kDuration = 6,
    kPoint = 7,
  };
  Type type = Type::kBytes;
  // The Cypher expression for the value. A byte string has none, and this is its content.
  absl::string_view text;
  // Months, days, seconds, nanoseconds and offset of a temporal value; SRID, x, y and z of a point.
  std::array<int32_t, 5> fields = {};

  // Whether `<` is defined between two values of this type.
  bool compares() const { return type != Type::kDuration && type != Type::kPoint; }
};

// In ascending order. No two are equal.
absl::Span<const NaiveConstantSpec> NaiveConstants();

}  // namespace graphdb::sim
