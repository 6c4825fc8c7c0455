#include "core/graph/value.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/temporal_text.h"

namespace graphdb::graph {
namespace {

bool SameFloat(double a, double b) {
  if (std::isnan(a)) return std::isnan(b);
  return std::bit_cast<uint64_t>(a) == std::bit_cast<uint64_t>(b);
}

std::string FloatText(double v) {
  if (std::isnan(v)) return "NaN";
  if (std::isinf(v)) return v > 0 ? "Infinity" : "-Infinity";
  char buffer[32];
  const auto end = std::to_chars(buffer, buffer + sizeof(buffer), v).ptr;
  std::string text(buffer, end);
  // A float is told from an integer by its text.
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

void AppendText(std::string* out, const Value& value);

void AppendListText(std::string* out, const ValueList& list) {
  out->push_back('[');
  const char* separator = "";
  for (const Value& item : list) {
    absl::StrAppend(out, separator);
    AppendText(out, item);
    separator = ", ";
  }
  out->push_back(']');
}

void AppendMapText(std::string* out, const PropertyMap& map) {
  out->push_back('{');
  const char* separator = "";
  for (const auto& [key, item] : map) {
    absl::StrAppend(out, separator, key, ": ");
    AppendText(out, item);
    separator = ", ";
  }
  out->push_back('}');
}

void AppendText(std::string* out, const Value& value) {
  switch (value.kind()) {
    case Value::Kind::kNull:
      absl::StrAppend(out, "null");
      return;
    case Value::Kind::kBoolean:
      absl::StrAppend(out, value.boolean() ? "true" : "false");
      return;
    case Value::Kind::kInteger:
      absl::StrAppend(out, value.integer());
      return;
    case Value::Kind::kFloat:
      absl::StrAppend(out, FloatText(value.float_value()));
      return;
    case Value::Kind::kString:
      absl::StrAppend(out, "'", absl::Utf8SafeCEscape(value.string()), "'");
      return;
    case Value::Kind::kBytes:
      absl::StrAppend(out, "bytes('", absl::BytesToHexString(value.bytes()), "')");
      return;
    case Value::Kind::kList:
      return AppendListText(out, value.list());
    case Value::Kind::kMap:
      return AppendMapText(out, value.map());
    case Value::Kind::kTemporal:
      absl::StrAppend(out, TemporalKindName(value.temporal().kind), "('",
                      TemporalText(value.temporal()), "')");
      return;
    case Value::Kind::kPoint:
      absl::StrAppend(out, PointText(value.point()));
      return;
  }
}

}  // namespace

Value Value::List(ValueList v) {
  return Value(std::in_place, std::make_shared<const Items>(std::move(v)));
}

Value Value::PackedList(PackedFloats v) {
  return Value(std::in_place, std::make_shared<const Items>(std::move(v)));
}

Value Value::Map(PropertyMap v) {
  return Value(std::in_place, std::make_shared<const PropertyMap>(std::move(v)));
}

Value Value::OfTemporal(Temporal v) {
  return Value(std::in_place, std::make_shared<const Temporal>(std::move(v)));
}

Value Value::OfPoint(Point v) { return Value(std::in_place, std::make_shared<const Point>(v)); }

const Temporal& Value::temporal() const {
  GRAPHDB_CHECK(is_temporal()) << KindName(kind());
  return *std::get<std::shared_ptr<const Temporal>>(rep_);
}

const Point& Value::point() const {
  GRAPHDB_CHECK(is_point()) << KindName(kind());
  return *std::get<std::shared_ptr<const Point>>(rep_);
}

bool Value::boolean() const {
  GRAPHDB_CHECK(is_boolean()) << KindName(kind());
  return std::get<bool>(rep_);
}

int64_t Value::integer() const {
  GRAPHDB_CHECK(is_integer()) << KindName(kind());
  return std::get<int64_t>(rep_);
}

double Value::float_value() const {
  GRAPHDB_CHECK(is_float()) << KindName(kind());
  return std::get<double>(rep_);
}

const std::string& Value::string() const {
  GRAPHDB_CHECK(is_string()) << KindName(kind());
  return std::get<std::string>(rep_);
}

const std::string& Value::bytes() const {
  GRAPHDB_CHECK(is_bytes()) << KindName(kind());
  return std::get<Bytes>(rep_).data;
}

const Value::Items& Value::items() const {
  GRAPHDB_CHECK(is_list()) << KindName(kind());
  return *std::get<std::shared_ptr<const Items>>(rep_);
}

bool Value::is_packed_list() const { return is_list() && items().is_packed(); }
const ValueList& Value::list() const { return items().items(); }
size_t Value::list_size() const { return items().size(); }
const PackedFloats& Value::packed_list() const { return items().floats(); }

const PropertyMap& Value::map() const {
  GRAPHDB_CHECK(is_map()) << KindName(kind());
  return *std::get<std::shared_ptr<const PropertyMap>>(rep_);
}

bool operator==(const Value& a, const Value& b) {
  if (a.kind() != b.kind()) return false;
  switch (a.kind()) {
    case Value::Kind::kNull:
      return true;
    case Value::Kind::kBoolean:
      return a.boolean() == b.boolean();
    case Value::Kind::kInteger:
      return a.integer() == b.integer();
    case Value::Kind::kFloat:
      return SameFloat(a.float_value(), b.float_value());
    case Value::Kind::kString:
      return a.string() == b.string();
    case Value::Kind::kBytes:
      return a.bytes() == b.bytes();
    case Value::Kind::kList:
      return a.is_packed_list() && b.is_packed_list()
                 ? std::ranges::equal(*a.packed_list(), *b.packed_list(), SameFloat)
                 : a.list() == b.list();
    case Value::Kind::kMap:
      return a.map() == b.map();
    case Value::Kind::kTemporal:
      return a.temporal() == b.temporal();
    case Value::Kind::kPoint:
      return a.point() == b.point();
  }
  return false;
}

std::string Value::ToString() const {
  std::string out;
  AppendText(&out, *this);
  return out;
}

absl::string_view KindName(Value::Kind kind) {
  switch (kind) {
    case Value::Kind::kNull:
      return "Null";
    case Value::Kind::kBoolean:
      return "Boolean";
    case Value::Kind::kInteger:
      return "Integer";
    case Value::Kind::kFloat:
      return "Float";
    case Value::Kind::kString:
      return "String";
    case Value::Kind::kBytes:
      return "Bytes";
    case Value::Kind::kList:
      return "List";
    case Value::Kind::kMap:
      return "Map";
    case Value::Kind::kTemporal:
      return "Temporal";
    case Value::Kind::kPoint:
      return "Point";
  }
  return "Unknown";
}

bool IsStorable(const Value& value) {
  if (value.is_null() || value.is_map()) return false;
  if (!value.is_list() || value.is_packed_list()) return true;
  for (const Value& item : value.list()) {
    if (item.is_null() || item.is_map() || item.is_list()) return false;
  }
  return true;
}

bool HasTemporalOrPoint(const PropertyMap& properties) {
  const auto is_one = [](const Value& value) { return value.is_temporal() || value.is_point(); };
  return std::any_of(properties.begin(), properties.end(), [&](const auto& property) {
    const Value& value = property.second;
    if (value.is_packed_list()) return false;
    return value.is_list() ? std::any_of(value.list().begin(), value.list().end(), is_one)
                           : is_one(value);
  });
}

}  // namespace graphdb::graph
