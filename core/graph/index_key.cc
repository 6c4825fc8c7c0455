#include "core/graph/index_key.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <utility>

#include "core/base/coding.h"
#include "core/base/hash128.h"

namespace graphdb::graph {
namespace {

// The first byte of a value, in the order of ORDER BY. The gaps are for further kinds.
constexpr char kEnd = 0x00;
constexpr char kMap = 0x10;
constexpr char kList = 0x20;
constexpr char kBytes = 0x30;
constexpr char kPoint = 0x40;
constexpr char kFirstTemporal = 0x41;  // one byte for each kind, by SortRank
constexpr char kString = 0x50;
constexpr char kBoolean = 0x60;
constexpr char kNumber = 0x70;
constexpr char kNull = 0x78;

constexpr uint64_t kSignBit = uint64_t{1} << 63;
constexpr double kTwoTo63 = 9223372036854775808.0;
constexpr Hash128 kHashKey{0x6772617068646220, 0x696e646578206b31};

char KindByte(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::kMap:
      return kMap;
    case Value::Kind::kList:
      return kList;
    case Value::Kind::kBytes:
      return kBytes;
    case Value::Kind::kPoint:
      return kPoint;
    case Value::Kind::kTemporal:
      return static_cast<char>(kFirstTemporal + SortRank(value.temporal().kind));
    case Value::Kind::kString:
      return kString;
    case Value::Kind::kBoolean:
      return kBoolean;
    case Value::Kind::kInteger:
    case Value::Kind::kFloat:
      return kNumber;
    case Value::Kind::kNull:
      break;
  }
  return kNull;
}

void AppendEscaped(absl::string_view text, std::string* out) {
  for (const char byte : text) {
    out->push_back(byte);
    if (byte == 0) out->push_back('\xff');
  }
}

void AppendText(absl::string_view text, std::string* out) {
  AppendEscaped(text, out);
  out->append({0, 1});
}

// A number is the greatest float at or below it, followed by what an integer exceeds that by.
void AppendNumber(const Value& value, std::string* out) {
  double below = 0;
  uint16_t excess = 0;
  if (value.is_integer()) {
    const int64_t integer = value.integer();
    below = static_cast<double>(integer);
    if (below >= kTwoTo63 || static_cast<int64_t>(below) > integer) {
      below = std::nextafter(below, -std::numeric_limits<double>::infinity());
    }
    excess = static_cast<uint16_t>(integer - static_cast<int64_t>(below));
  } else if (value.float_value() != 0) {  // -0.0 equals 0.0
    below = value.float_value();
  }
  const auto bits = std::bit_cast<uint64_t>(below);
  const uint64_t ordered = (bits & kSignBit) != 0 ? ~bits : bits | kSignBit;
  PutBig64(out, std::isnan(below) ? ~uint64_t{0} : ordered);
  PutBig16(out, excess);
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
void AppendExact(const Value& value, std::string* out) {
  out->push_back(KindByte(value));
  if (value.is_number()) AppendNumber(value, out);
  if (value.is_boolean()) out->push_back(value.boolean() ? 1 : 0);
  if (value.is_string()) AppendText(value.string(), out);
  if (value.is_bytes()) AppendText(value.bytes(), out);
  if (value.is_temporal()) AppendSortKey(value.temporal(), out);
  if (value.is_point()) {
    const Point& point = value.point();
    PutBig16(out, static_cast<uint16_t>(point.srid));
    for (const double coordinate : {point.x, point.y, point.z}) {
      AppendNumber(Value::Float(coordinate), out);
    }
  }
  if (value.is_list()) {
    for (const Value& item : value.list()) AppendExact(item, out);
    out->push_back(kEnd);
  }
  if (value.is_map()) {
    for (const auto& [name, item] : value.map()) {
      out->push_back(kString);
      AppendText(name, out);
      AppendExact(item, out);
    }
    out->push_back(kEnd);
  }
}

// Appends at most kIndexValueBytesMax bytes, and returns whether that is the whole value.
bool AppendOrdered(const Value& value, std::string* out) {
  const size_t end = out->size() + kIndexValueBytesMax;
  AppendExact(value, out);
  if (out->size() <= end) return true;
  out->resize(end);
  return false;
}

// Returns whether the value is stored without a hash.
bool AppendStored(const Value& value, std::string* out) {
  if (AppendOrdered(value, out)) return true;
  std::string exact;
  AppendExact(value, &exact);
  PutBig64(out, KeyedHash128(kHashKey, exact).low);
  return false;
}

std::string KeyOfValues(const ValueList& values) {
  std::string key;
  for (const Value& value : values) AppendStored(value, &key);
  return key;
}

// The first key after all keys that begin with `prefix`.
std::string After(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (prefix.empty()) return "\xff";
  prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  return prefix;
}

}  // namespace

std::optional<IndexKey> IndexKeyOf(const PropertyMap& properties,
                                   const std::vector<std::string>& names) {
  IndexKey key;
  bool ordered = true;
  for (const std::string& name : names) {
    const auto found = properties.find(name);
    if (found == properties.end()) return std::nullopt;
    const size_t begin = key.bytes.size();
    const bool whole = AppendStored(found->second, &key.bytes);
    if (ordered) key.ordered_bytes = whole ? key.bytes.size() : begin + kIndexValueBytesMax;
    ordered = ordered && whole;
  }
  return key;
}

std::string IndexKeyOf(const Value& value) {
  std::string key;
  AppendStored(value, &key);
  return key;
}

void AppendExactKey(const Value& value, std::string* key) { AppendExact(value, key); }

std::optional<std::string> ExactKeyOf(const PropertyMap& properties,
                                      const std::vector<std::string>& names) {
  std::string key;
  for (const std::string& name : names) {
    const auto found = properties.find(name);
    if (found == properties.end()) return std::nullopt;
    AppendExact(found->second, &key);
  }
  return key;
}

IndexRange EqualRange(const ValueList& equal) {
  const std::string key = KeyOfValues(equal);
  return {key, After(key)};
}

ExactValue ExactValueOf(const ValueList& values) {
  ExactValue out{{}, EqualRange(values)};
  for (const Value& value : values) AppendExact(value, &out.exact);
  return out;
}

IndexRange BoundedRange(const ValueList& equal, const std::optional<IndexBound>& lower,
                        const std::optional<IndexBound>& upper) {
  if (!lower.has_value() && !upper.has_value()) return EqualRange(equal);
  const char kind = KindByte(lower.has_value() ? lower->value : upper->value);
  if (kind == kNull || (upper.has_value() && KindByte(upper->value) != kind)) return {};
  const std::string prefix = KeyOfValues(equal);
  IndexRange range{prefix + kind, After(prefix + kind)};
  // A comparison of lists differs from their order where an item is null or NaN.
  if (kind == kList || kind == kMap) return range;
  if (lower.has_value()) {
    range.begin = prefix;
    const bool whole = AppendOrdered(lower->value, &range.begin);
    if (whole && !lower->inclusive) range.begin = After(std::move(range.begin));
  }
  if (upper.has_value()) {
    range.end = prefix;
    const bool whole = AppendOrdered(upper->value, &range.end);
    if (!whole || upper->inclusive) range.end = After(std::move(range.end));
  }
  return range;
}

IndexRange PrefixRange(const ValueList& equal, absl::string_view prefix) {
  std::string key = KeyOfValues(equal);
  const size_t end = key.size() + kIndexValueBytesMax;
  key.push_back(kString);
  AppendEscaped(prefix.substr(0, kIndexValueBytesMax), &key);
  key.resize(std::min(key.size(), end));
  return {key, After(key)};
}

std::vector<IndexRange> StripeRanges(const Point& low, const Point& high) {
  std::string system(1, kPoint);
  PutBig16(&system, static_cast<uint16_t>(low.srid));
  IndexRange range{system, system};
  AppendNumber(Value::Float(low.x), &range.begin);
  AppendNumber(Value::Float(high.x), &range.end);
  range.end = After(std::move(range.end));
  if (low.x <= high.x || !low.is_geographic()) return Normalize({range});
  return Normalize({{system, range.end}, {range.begin, After(system)}});
}

std::vector<IndexRange> DistanceRanges(const Point& center, double distance) {
  if (!(distance >= 0)) return {};
  const auto [low, high] = SpanOfX(center, distance);
  return StripeRanges({center.srid, low}, {center.srid, high});
}

std::vector<IndexRange> Normalize(std::vector<IndexRange> ranges) {
  const auto before = [](const IndexRange& a, const IndexRange& b) { return a.begin < b.begin; };
  if (!std::is_sorted(ranges.begin(), ranges.end(), before)) {
    std::sort(ranges.begin(), ranges.end(), before);
  }
  std::vector<IndexRange> out;
  out.reserve(ranges.size());
  for (IndexRange& range : ranges) {
    if (range.begin >= range.end) continue;
    if (out.empty() || range.begin > out.back().end) {
      out.push_back(std::move(range));
    } else if (range.end > out.back().end) {
      out.back().end = std::move(range.end);
    }
  }
  return out;
}

}  // namespace graphdb::graph
