#include "prod/milestone2/values.h"

#include <bit>
#include <cmath>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "nlohmann/json.hpp"
#include "prod/milestone2/json_fields.h"

namespace graphdb::milestone2 {
namespace {

using graph::Value;

Value Text(absl::string_view bytes, Report* report) {
  if (graph::IsValidUtf8(bytes)) return Value::String(std::string(bytes));
  report->Count(Change::kStringToBytes);
  return Value::OfBytes(std::string(bytes));
}

Value Float(double number, Report* report) {
  if (!std::isnan(number)) return Value::Float(number);
  report->Count(Change::kNanMadeCanonical);
  return Value::Float(std::numeric_limits<double>::quiet_NaN());
}

// Each reads one item, and returns nothing if the bytes do not suffice.
using Item = std::optional<Value>;
using ItemReader = Item (*)(ByteReader*, Report*);

Item ReadWholeString(ByteReader* in, Report* report) {
  return Text(std::exchange(*in, ByteReader("")).rest(), report);
}

Item ReadWholeBytes(ByteReader* in, Report*) {
  return Value::OfBytes(std::string(std::exchange(*in, ByteReader("")).rest()));
}

Item ReadString(ByteReader* in, Report* report) {
  uint32_t size = 0;
  absl::string_view bytes;
  return in->Fixed32(&size) && in->Raw(size, &bytes) ? Text(bytes, report) : Item();
}

Item ReadInteger(ByteReader* in, Report*) {
  uint64_t bits = 0;
  return in->Fixed64(&bits) ? Value::Integer(static_cast<int64_t>(bits)) : Item();
}

Item ReadDouble(ByteReader* in, Report* report) {
  uint64_t bits = 0;
  return in->Fixed64(&bits) ? Float(std::bit_cast<double>(bits), report) : Item();
}

Item ReadSingle(ByteReader* in, Report* report) {
  uint32_t bits = 0;
  return in->Fixed32(&bits) ? Float(std::bit_cast<float>(bits), report) : Item();
}

Item ReadBoolean(ByteReader* in, Report*) {
  uint8_t byte = 0;
  return in->Fixed8(&byte) ? Value::Boolean(byte == 1) : Item();
}

template <ItemReader kReadItem>
Item ReadList(ByteReader* in, Report* report) {
  uint32_t count = 0;
  if (!in->Fixed32(&count)) return Item();
  graph::ValueList items;
  for (; count > 0; --count) {
    Item item = kReadItem(in, report);
    if (!item.has_value()) return Item();
    items.push_back(*std::move(item));
  }
  return Value::List(std::move(items));
}

Item JsonScalar(const nlohmann::json& json) {
  if (json.is_boolean()) return Value::Boolean(json.get<bool>());
  if (json.is_string()) return Value::String(json.get<std::string>());
  if (!json.is_number()) return Item();
  if (IsNegativeZero(json)) return Value::Float(-0.0);
  const bool too_large = json.is_number_unsigned() && json.get<uint64_t>() > uint64_t{INT64_MAX};
  if (json.is_number_float() || too_large) return Value::Float(json.get<double>());
  return Value::Integer(json.get<int64_t>());
}

Item JsonList(const nlohmann::json& json) {
  if (!json.is_array()) return Item();
  graph::ValueList items;
  for (const nlohmann::json& member : json) {
    Item item = JsonScalar(member);
    if (!item.has_value()) return Item();
    items.push_back(*std::move(item));
  }
  return Value::List(std::move(items));
}

Item ReadJson(ByteReader* in, Report* report) {
  const absl::string_view text = std::exchange(*in, ByteReader("")).rest();
  const absl::StatusOr<nlohmann::json> json = ParseJson(text);
  if (!json.ok()) return Item();
  if (json->is_null()) {
    report->Count(Change::kJsonNullDropped);
    return Value::Null();
  }
  Item list = JsonList(*json);
  report->Count(list.has_value() ? Change::kJsonToList : Change::kJsonToString);
  if (list.has_value()) return list;
  return Value::String(std::string(text));
}

struct TagRule {
  const char* name;
  ItemReader read;
  std::optional<Change> change = std::nullopt;
};

// Indexed by tag.
constexpr TagRule kTags[] = {
    {"string", ReadWholeString},
    {"integer", ReadInteger},
    {"float", ReadDouble},
    {"boolean", ReadBoolean},
    {"bytes", ReadWholeBytes},
    {"timestamp", ReadInteger, Change::kTimestampToInteger},
    {"vector", ReadList<ReadSingle>, Change::kVectorToList},
    {"list of strings", ReadList<ReadString>},
    {"list of integers", ReadList<ReadInteger>},
    {"list of floats", ReadList<ReadDouble>},
    {"list of booleans", ReadList<ReadBoolean>},
    {"JSON", ReadJson},
};

}  // namespace

std::string TagName(uint64_t tag) {
  return tag < std::size(kTags) ? kTags[tag].name : absl::StrCat("type ", tag);
}

absl::StatusOr<Value> ConvertValue(const SourceValue& value, Report* report) {
  if (value.tag >= std::size(kTags)) {
    return absl::DataLossError(
        absl::StrCat("unknown value type ", value.tag, "; expected 0 to ", std::size(kTags) - 1));
  }
  const TagRule& rule = kTags[value.tag];
  ByteReader in(value.data);
  Item item = rule.read(&in, report);
  if (!item.has_value() || !in.empty()) {
    return absl::DataLossError(absl::StrCat("its ", value.data.size(),
                                            " bytes are not a valid value of type ", value.tag,
                                            " (", rule.name, ")"));
  }
  if (rule.change.has_value()) report->Count(*rule.change);
  return *std::move(item);
}

}  // namespace graphdb::milestone2
