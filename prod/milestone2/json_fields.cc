#include "prod/milestone2/json_fields.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "nlohmann/json.hpp"
#include "prod/milestone2/messages.h"

namespace graphdb::milestone2 {

using Json = nlohmann::json;

JsonFields::JsonFields(const Json& object) : object_(object) {
  if (!object.is_object()) Refuse("the value", object, "an object");
}

const Json& JsonFields::Member(const char* name) const {
  static const Json* const kNull = new Json();
  const auto member = object_.find(name);
  return member == object_.end() ? *kNull : *member;
}

void JsonFields::Refuse(absl::string_view name, const Json& value, absl::string_view expected) {
  const std::string shown = value.is_null()     ? "null or missing"
                            : value.is_string() ? Quote(value.get_ref<const std::string&>())
                            : value.is_array()  ? "a list"
                            : value.is_object() ? "an object"
                                                : value.dump();
  status_.Update(absl::DataLossError(absl::StrCat(name, " is ", shown, "; expected ", expected)));
}

uint64_t JsonFields::Unsigned(const char* name) {
  const Json& value = Member(name);
  if (value.is_number_unsigned()) return value.get<uint64_t>();
  Refuse(name, value, "a whole number that is not negative");
  return 0;
}

int64_t JsonFields::Time(const char* name) {
  const Json& value = Member(name);
  const bool too_large = value.is_number_unsigned() && value.get<uint64_t>() > uint64_t{INT64_MAX};
  if (value.is_number_integer() && !too_large) return value.get<int64_t>();
  if (!value.is_null()) Refuse(name, value, "Unix seconds as a 64-bit integer");
  return 0;
}

double JsonFields::Weight() {
  const Json& value = Member("Weight");
  if (value.is_number()) return IsNegativeZero(value) ? -0.0 : value.get<double>();
  if (!value.is_null()) Refuse("Weight", value, "a number");
  return 0;
}

std::string JsonFields::Text(const char* name) {
  const Json& value = Member(name);
  if (value.is_string()) return value.get<std::string>();
  if (!value.is_null()) Refuse(name, value, "a string");
  return "";
}

std::vector<std::string> JsonFields::Labels() {
  const Json& list = Member("Labels");
  std::vector<std::string> labels;
  if (!list.is_array()) {
    if (!list.is_null()) Refuse("Labels", list, "a list");
    return labels;
  }
  for (const Json& label : list) {
    if (label.is_string()) {
      labels.push_back(label.get<std::string>());
    } else {
      Refuse("a label", label, "a string");
    }
  }
  return labels;
}

SourceProperties JsonFields::Properties() {
  const Json& map = Member("Properties");
  SourceProperties properties;
  if (!map.is_object()) {
    if (!map.is_null()) Refuse("Properties", map, "an object");
    return properties;
  }
  for (const auto& [key, json] : map.get_ref<const Json::object_t&>()) {
    JsonFields fields(json);
    SourceValue& value = properties[key];
    value.tag = fields.Unsigned("Type");
    if (!absl::Base64Unescape(fields.Text("Data"), &value.data)) {
      fields.Refuse("Data", fields.Member("Data"), "base64");
    }
    if (!fields.status().ok()) status_.Update(At("property " + Quote(key), fields.status()));
  }
  return properties;
}

SourceElement JsonFields::Element(Kind kind) {
  SourceElement element;
  element.kind = kind;
  element.id = Unsigned("ID");
  element.tenant = Text("TenantID");
  element.properties = Properties();
  element.created_at = Time("CreatedAt");
  if (kind == Kind::kNode) {
    element.labels = Labels();
    element.updated_at = Time("UpdatedAt");
  } else {
    element.from = Unsigned("FromNodeID");
    element.to = Unsigned("ToNodeID");
    element.type = Text("Type");
    element.weight = Weight();
  }
  return element;
}

absl::StatusOr<Json> ParseJson(absl::string_view text) {
  Json json = Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  // The parser takes a zero byte for the end of the text.
  if (json.is_discarded() || text.find('\0') != absl::string_view::npos) {
    return absl::DataLossError("the text is not valid JSON");
  }
  return absl::StatusOr<Json>(absl::in_place, std::move(json));
}

bool IsNegativeZero(const Json& number) {
  return number.type() == Json::value_t::number_integer && number.get<int64_t>() == 0;
}

}  // namespace graphdb::milestone2
