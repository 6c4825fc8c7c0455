#include "core/cypher/library/json.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"
#include "core/graph/point.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::cypher::library {
namespace {

using Json = nlohmann::json;

absl::StatusOr<Json> JsonOf(EvalContext& context, const Datum& value);

absl::StatusOr<Json> JsonOfElement(EvalContext& context, const Datum& element) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum properties, AllProperties(context, element));
  Json json;
  if (!properties.map().empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(json["properties"], JsonOf(context, properties));
  }
  const auto id = [](auto number) { return absl::StrCat(static_cast<int64_t>(number.value())); };
  if (element.is_node()) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum labels, LabelsOf(context, element));
    GRAPHDB_ASSIGN_OR_RETURN(json["labels"], JsonOf(context, labels));
    json["id"] = id(element.node()->node.id);
    json["type"] = "node";
    return json;
  }
  const graph::Relationship& relationship = element.relationship()->relationship;
  json["id"] = id(relationship.id);
  json["type"] = "relationship";
  json["label"] = relationship.type;
  GRAPHDB_ASSIGN_OR_RETURN(
      json["start"],
      JsonOfElement(context, Datum::Node(context.unfetched(context.owner, relationship.start))));
  GRAPHDB_ASSIGN_OR_RETURN(
      json["end"],
      JsonOfElement(context, Datum::Node(context.unfetched(context.owner, relationship.end))));
  return json;
}

absl::StatusOr<Json> JsonOfItems(EvalContext& context, const DatumList& items) {
  Json json = Json::array();
  absl::Status missing;
  for (const Datum& item : items) {
    absl::StatusOr<Json> one = JsonOf(context, item);
    if (!IsNeedsFetch(one.status())) GRAPHDB_RETURN_IF_ERROR(one.status());
    missing.Update(one.status());  // so that all nodes are fetched at once
    if (missing.ok()) json.push_back(*std::move(one));
  }
  GRAPHDB_RETURN_IF_ERROR(missing);
  return json;
}

absl::StatusOr<Json> JsonOfEntries(EvalContext& context, const DatumMap& entries) {
  Json json = Json::object();
  for (const auto& [key, item] : entries) {
    GRAPHDB_ASSIGN_OR_RETURN(json[key], JsonOf(context, item));
  }
  return json;
}

DatumMap EntriesOf(const Datum& point) {
  DatumMap entries;
  const bool geographic = point.point().is_geographic();
  for (const char* key : {"crs", geographic ? "longitude" : "x", geographic ? "latitude" : "y",
                          geographic ? "height" : "z"}) {
    entries[key] = ComponentOf(point, key).value_or(Datum());
  }
  return entries;
}

absl::StatusOr<Json> JsonOf(EvalContext& context, const Datum& value) {
  GRAPHDB_RETURN_IF_ERROR(
      Reserve(context, kValueOverheadBytes + (value.is_string() ? value.string().size() : 0)));
  switch (value.kind()) {
    case Datum::Kind::kNull:
      return Json();
    case Datum::Kind::kBoolean:
      return Json(value.boolean());
    case Datum::Kind::kInteger:
      return Json(value.integer());
    case Datum::Kind::kFloat:
      return Json(value.float_value());
    case Datum::Kind::kBytes:
      return Json(absl::Base64Escape(value.bytes()));
    case Datum::Kind::kList:
      return JsonOfItems(context, value.list());
    case Datum::Kind::kMap:
      return JsonOfEntries(context, value.map());
    case Datum::Kind::kPoint:
      return JsonOfEntries(context, EntriesOf(value));
    case Datum::Kind::kPath:
      return JsonOfItems(context, ElementsOf(value.path()));
    case Datum::Kind::kNode:
    case Datum::Kind::kRelationship:
      return JsonOfElement(context, value);
    default:
      return Json(PlainText(value));
  }
}

// Builds a value from the events of the parser, which does not recurse.
class Builder {
 public:
  Builder(EvalContext& context, absl::string_view call) : context_(context), call_(call) {}

  bool null() { return Add(Datum()); }
  bool boolean(bool value) { return Add(Datum::Boolean(value)); }
  bool number_integer(int64_t value) { return Add(Datum::Integer(value)); }
  bool number_unsigned(uint64_t value) {
    return Add(value > INT64_MAX ? Datum::Float(static_cast<double>(value)) : Count(value));
  }
  bool number_float(double value, const std::string&) { return Add(Datum::Float(value)); }
  bool string(std::string& value) { return Add(Datum::String(std::move(value))); }
  bool binary(Json::binary_t&) { return null(); }
  bool start_object(size_t) { return Open(true); }
  bool start_array(size_t) { return Open(false); }
  bool key(std::string& name) {
    open_.back().key = std::move(name);
    return true;
  }
  bool end_object() { return Close(); }
  bool end_array() { return Close(); }
  bool parse_error(size_t position, const std::string&, const Json::exception&) {
    status_ = InvalidArgument(
        call_, absl::StrCat("the text is not valid JSON, at byte ", position, " of a value"));
    return false;
  }

  absl::StatusOr<Datum> Take() {
    GRAPHDB_RETURN_IF_ERROR(status_);
    return std::move(value_);
  }

 private:
  struct Container {
    bool is_map = false;
    std::string key = {};
    DatumMap entries = {};
    DatumList items = {};
  };

  bool Open(bool is_map) {
    if (open_.size() == context_.limits->nesting_depth_max) {
      status_ = LimitError("nesting_depth_max", "the JSON is nested deeper than nesting_depth_max");
    }
    open_.push_back({is_map});
    return status_.ok();
  }

  bool Close() {
    Container last = std::move(open_.back());
    open_.pop_back();
    return Add(last.is_map ? Datum::Map(std::move(last.entries))
                           : Datum::List(std::move(last.items)));
  }

  bool Add(Datum value) {
    status_ = Reserve(context_, kMapEntryBytes + (value.is_string() ? value.string().size() : 0));
    if (open_.empty()) {
      value_ = std::move(value);
    } else if (open_.back().is_map) {
      open_.back().entries[open_.back().key] = std::move(value);
    } else {
      open_.back().items.push_back(std::move(value));
      status_.Update(AllowItems(context_, open_.back().items.size()));
    }
    return status_.ok();
  }

  EvalContext& context_;
  const absl::string_view call_;
  std::vector<Container> open_;
  Datum value_;
  absl::Status status_;
};

// Advancing it consumes the text, which shows how much the parser has read.
class Consumer {
 public:
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = char;

  explicit Consumer(absl::string_view* text) : text_(text) {}
  char operator*() const { return text_->front(); }
  Consumer& operator++() {
    text_->remove_prefix(1);
    return *this;
  }
  bool operator==(const Consumer&) const { return text_->empty(); }

 private:
  absl::string_view* text_;
};

Datum Step(const Datum& value, absl::string_view step) {
  if (value.is_map()) {
    const auto found = value.map().find(step);
    return found == value.map().end() ? Datum() : found->second;
  }
  size_t index = 0;
  const bool within =
      value.is_list() && absl::SimpleAtoi(step, &index) && index < value.list().size();
  return within ? value.list()[index] : Datum();
}

}  // namespace

absl::StatusOr<std::string> ToJson(EvalContext& context, const Datum& value) {
  GRAPHDB_ASSIGN_OR_RETURN(const Json json, JsonOf(context, value));
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

absl::StatusOr<Datum> TakeJson(EvalContext& context, absl::string_view call,
                               absl::string_view& text, bool whole) {
  Builder builder(context, call);
  Json::sax_parse(Consumer(&text), Consumer(&text), &builder, Json::input_format_t::json, whole);
  return builder.Take();
}

absl::StatusOr<Datum> SelectJson(absl::string_view call, const Datum& value,
                                 absl::string_view path) {
  absl::ConsumePrefix(&path, "$");
  DatumList found = {value};
  bool several = false;
  while (!path.empty() && !found.empty()) {
    const bool bracket = absl::ConsumePrefix(&path, "[");
    if (!bracket) absl::ConsumePrefix(&path, ".");
    absl::string_view step = path.substr(0, path.find_first_of(bracket ? "]" : ".["));
    path.remove_prefix(step.size());
    const bool quoted = absl::ConsumePrefix(&step, "'") && absl::ConsumeSuffix(&step, "'");
    if ((bracket && !absl::ConsumePrefix(&path, "]")) ||
        (!quoted && step.find_first_of("?(:,") != absl::string_view::npos) ||
        (step.empty() && path.substr(0, 1) == ".")) {
      return InvalidArgument(call,
                             "a JSON path may have only names, positions and *, as in $.a[*].b");
    }
    if (step.empty()) continue;
    DatumList next;
    for (const Datum& one : found) {
      const DatumList items = step == "*" && !quoted ? ItemsOf(one) : DatumList(1, Step(one, step));
      std::copy_if(items.begin(), items.end(), std::back_inserter(next),
                   [](const Datum& item) { return !item.is_null(); });
    }
    several = several || (step == "*" && !quoted);
    found = std::move(next);
  }
  if (several) return Datum::List(std::move(found));
  return found.empty() ? Datum() : found[0];
}

}  // namespace graphdb::cypher::library
// NOLINTEND(misc-no-recursion)
