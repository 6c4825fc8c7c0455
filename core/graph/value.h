// Value: a property value or a value of a query: null, boolean, integer, float,
// string, bytes, list, map, temporal value or point.
//
//   Value v = Value::List({Value::Integer(1), Value::String("a")});
//   if (v.is_list()) for (const Value& item : v.list()) ...
//
// Invariants:
//   1. A map's keys are sorted by bytes; its order is part of no result.
//   2. operator== is *identity of content* (kinds differ => different; NaN
//      equals NaN, -0.0 differs from 0.0), as tests and ledgers need it.
//      Cypher's equality and ordering are core/cypher's.
//
// Value type; thread-safe as any value.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/graph/list_items.h"
#include "core/graph/point.h"
#include "core/graph/temporal.h"

namespace graphdb::graph {

class Value;
using ValueList = std::vector<Value>;
using PropertyMap = std::map<std::string, Value, std::less<>>;

struct Bytes {
  std::string data;
  friend bool operator==(const Bytes&, const Bytes&) = default;
};

class Value {
 public:
  enum class Kind : uint8_t {
    kNull = 0,
    kBoolean = 1,
    kInteger = 2,
    kFloat = 3,
    kString = 4,
    kBytes = 5,
    kList = 6,
    kMap = 7,
    kTemporal = 8,
    kPoint = 9,
  };

  Value() = default;  // null
  static Value Null() { return Value(); }
  static Value Boolean(bool v) { return Value(std::in_place, v); }
  static Value Integer(int64_t v) { return Value(std::in_place, v); }
  static Value Float(double v) { return Value(std::in_place, v); }
  static Value String(std::string v) { return Value(std::in_place, std::move(v)); }
  static Value OfBytes(std::string v) { return Value(std::in_place, Bytes{std::move(v)}); }
  static Value List(ValueList v);
  // A list of at least one float.
  static Value PackedList(PackedFloats v);
  static Value Map(PropertyMap v);
  // Both require a valid argument (CheckTemporal, CheckPoint).
  static Value OfTemporal(Temporal v);
  static Value OfPoint(Point v);

  Kind kind() const { return static_cast<Kind>(rep_.index()); }
  bool is_null() const { return kind() == Kind::kNull; }
  bool is_boolean() const { return kind() == Kind::kBoolean; }
  bool is_integer() const { return kind() == Kind::kInteger; }
  bool is_float() const { return kind() == Kind::kFloat; }
  bool is_number() const { return is_integer() || is_float(); }
  bool is_string() const { return kind() == Kind::kString; }
  bool is_bytes() const { return kind() == Kind::kBytes; }
  bool is_list() const { return kind() == Kind::kList; }
  bool is_packed_list() const;
  bool is_map() const { return kind() == Kind::kMap; }
  bool is_temporal() const { return kind() == Kind::kTemporal; }
  bool is_point() const { return kind() == Kind::kPoint; }

  // Each CHECKs the kind.
  bool boolean() const;
  int64_t integer() const;
  double float_value() const;
  const std::string& string() const;
  const std::string& bytes() const;
  const ValueList& list() const;  // builds the items of a packed list, unlike the next two
  size_t list_size() const;
  const PackedFloats& packed_list() const;
  const PropertyMap& map() const;
  const Temporal& temporal() const;
  const Point& point() const;

  friend bool operator==(const Value& a, const Value& b);

  // For messages and tests: Cypher-like text, strings quoted.
  std::string ToString() const;

 private:
  using Items = ListItems<Value>;
  using Rep = std::variant<std::monostate, bool, int64_t, double, std::string, Bytes,
                           std::shared_ptr<const Items>, std::shared_ptr<const PropertyMap>,
                           std::shared_ptr<const Temporal>, std::shared_ptr<const Point>>;
  template <typename Content>
  Value(std::in_place_t, Content&& content) : rep_(std::forward<Content>(content)) {}
  const Items& items() const;

  Rep rep_;
};

// "Null", "Boolean", "Integer", ... as in error messages.
absl::string_view KindName(Value::Kind kind);

// Can it be stored as a property? Null, maps and lists that hold null, maps or
// lists can't.
bool IsStorable(const Value& value);

// Whether a property is or lists a temporal value or a point. Storing one needs cluster version 5.
bool HasTemporalOrPoint(const PropertyMap& properties);

}  // namespace graphdb::graph
