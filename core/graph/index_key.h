// Index keys: the bytes under which an index stores a node's property values
// (docs/formats/keys.md).
//
// Invariants:
//   1. Values that are equal in Cypher have the same key; 1 and 1.0 do.
//   2. Keys sort as ORDER BY sorts their values, and no key is a prefix of another one with the
//      same number of values.
//   3. A value that takes more than kIndexValueBytesMax bytes is stored as a prefix and a hash.
//      Keys that are equal through such a prefix are adjacent, but in no particular order.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/graph/value.h"

namespace graphdb::graph {

inline constexpr size_t kIndexValueBytesMax = 96;

struct IndexKey {
  std::string bytes;
  // The first bytes, up to the first hash. They alone follow the order of the values.
  size_t ordered_bytes = 0;
};

// Unset if one of `names` is missing from `properties`.
std::optional<IndexKey> IndexKeyOf(const PropertyMap& properties,
                                   const std::vector<std::string>& names);
// Of an index on a single property.
std::string IndexKeyOf(const Value& value);
// The same without shortening: equal exactly for equivalent values, and always in their order.
std::optional<std::string> ExactKeyOf(const PropertyMap& properties,
                                      const std::vector<std::string>& names);
// Adds one value of such a key.
void AppendExactKey(const Value& value, std::string* key);

// [begin, end) of index keys.
struct IndexRange {
  std::string begin;
  std::string end;
  friend bool operator==(const IndexRange&, const IndexRange&) = default;
};

struct IndexBound {
  Value value;
  bool inclusive = true;
};

// Each function below returns a range that has the keys of all matching values, and possibly some
// others. `equal` holds the values of the first properties. An empty range matches nothing.

// With no values, every key.
IndexRange EqualRange(const ValueList& equal);
// The next property compares with the bounds as `<`, `<=`, `>` and `>=` do.
IndexRange BoundedRange(const ValueList& equal, const std::optional<IndexBound>& lower,
                        const std::optional<IndexBound>& upper);
// The next property is a string that begins with `prefix`.
IndexRange PrefixRange(const ValueList& equal, absl::string_view prefix);
// The only property is a point of the system of `low` whose x lies from that of `low` to that of
// `high`. A geographic span with low.x > high.x crosses the 180th meridian.
std::vector<IndexRange> StripeRanges(const Point& low, const Point& high);
// The only property is a point within `distance` of `center`.
std::vector<IndexRange> DistanceRanges(const Point& center, double distance);

// One value for each property of an index.
struct ExactValue {
  std::string exact;  // as of ExactKeyOf
  IndexRange range;   // it begins with the index key
};
ExactValue ExactValueOf(const ValueList& values);

// Sorts the ranges, drops empty ones and joins those that touch.
std::vector<IndexRange> Normalize(std::vector<IndexRange> ranges);

}  // namespace graphdb::graph
