#include "core/cypher/library/json.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/lenient_json.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"
#include "core/graph/point.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::cypher::library {
namespace {

// The letters after a backslash, and the characters that they stand for.
constexpr absl::string_view kJsonEscapes = "\"\\bfnrt";
constexpr absl::string_view kJsonEscaped = "\"\\\b\f\n\r\t";

class JsonWriter {
 public:
  explicit JsonWriter(EvalContext& context) : context_(context) {}

  absl::Status Write(const Datum& value) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1));
    GRAPHDB_RETURN_IF_ERROR(AllowText(context_, text_.size()));
    GRAPHDB_RETURN_IF_ERROR(
        Reserve(context_, text_.size() - std::exchange(reserved_, text_.size())));
    switch (value.kind()) {
      case Datum::Kind::kList:
        return WriteItems(value.list());
      case Datum::Kind::kPath:
        return WriteItems(ElementsOf(value.path()));
      case Datum::Kind::kMap:
        return WriteEntries(value.map());
      case Datum::Kind::kPoint:
        return WriteEntries(EntriesOfPoint(value));
      case Datum::Kind::kNode:
      case Datum::Kind::kRelationship:
        return WriteElement(value);
      default:
        return WriteScalar(value);
    }
  }

  template <typename Entries>
  absl::Status WriteEntries(const Entries& entries) {
    text_ += '{';
    bool first = true;
    for (const auto& [key, item] : entries) {
      if (!std::exchange(first, false)) text_ += ',';
      GRAPHDB_RETURN_IF_ERROR(WriteString(key));
      text_ += ':';
      GRAPHDB_RETURN_IF_ERROR(Write(item));
    }
    text_ += '}';
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Take() {
    GRAPHDB_RETURN_IF_ERROR(missing_);
    return std::move(text_);
  }

 private:
  static OrderedEntries EntriesOfPoint(const Datum& point) {
    OrderedEntries entries;
    const bool geographic = point.point().is_geographic();
    for (const char* key : {"crs", geographic ? "latitude" : "x", geographic ? "longitude" : "y",
                            geographic ? "height" : "z"}) {
      entries.emplace_back(key, ComponentOf(point, key).value_or(Datum()));
    }
    return entries;
  }

  absl::Status WriteString(absl::string_view text) {
    text_ += '"';
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, text.size() / sizeof(Datum)));
    GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context_, text, [this](absl::string_view chunk) {
      WriteEscaped(chunk);
      return AllowText(context_, text_.size());
    }));
    text_ += '"';
    return absl::OkStatus();
  }

  void WriteEscaped(absl::string_view text) {
    for (const char c : text) {
      if (c != '"' && c != '\\' && static_cast<unsigned char>(c) >= ' ') {
        text_ += c;
      } else if (const size_t at = kJsonEscaped.find(c); at != absl::string_view::npos) {
        text_ += {'\\', kJsonEscapes[at]};
      } else {
        absl::StrAppendFormat(&text_, "\\u%04X", c);
      }
    }
  }

  absl::Status WriteScalar(const Datum& value) {
    if (value.is_null() || value.is_boolean() ||
        (value.is_number() && std::isfinite(value.number()))) {
      text_ += value.ToString();
      return absl::OkStatus();
    }
    return WriteString(value.is_bytes() ? absl::Base64Escape(value.bytes()) : JavaText(value));
  }

  absl::Status WriteItems(const DatumList& items) {
    text_ += '[';
    for (size_t i = 0; i < items.size(); ++i) {
      if (i > 0) text_ += ',';
      GRAPHDB_RETURN_IF_ERROR(Write(items[i]));
    }
    text_ += ']';
    return absl::OkStatus();
  }

  absl::Status WriteElement(const Datum& element) {
    const Result properties = AllProperties(context_, element);
    if (IsNeedsFetch(properties.status())) {
      missing_.Update(properties.status());  // so that all nodes are fetched at once
      return absl::OkStatus();
    }
    GRAPHDB_RETURN_IF_ERROR(properties.status());
    const auto id = [](auto number) {
      return Datum::String(absl::StrCat(static_cast<int64_t>(number.value())));
    };
    OrderedEntries entries;
    if (element.is_node()) {
      GRAPHDB_ASSIGN_OR_RETURN(const Datum labels, LabelsOf(context_, element));
      entries = {{"id", id(element.node()->node.id)}, {"type", Text("node")}};
      if (!labels.list().empty()) entries.emplace_back("labels", labels);
    } else {
      const graph::Relationship& relationship = element.relationship()->relationship;
      entries = {{"id", id(relationship.id)},
                 {"type", Text("relationship")},
                 {"label", Text(relationship.type)},
                 {"start", EndOf(context_, *element.relationship(), /*start=*/true)},
                 {"end", EndOf(context_, *element.relationship(), /*start=*/false)}};
    }
    if (!properties->map().empty()) entries.emplace_back("properties", *properties);
    return WriteEntries(entries);
  }

  EvalContext& context_;
  std::string text_;
  size_t reserved_ = 0;
  absl::Status missing_;
};

// Builds a value from the events of nlohmann's parser, which does not recurse.
class JsonBuilder {
 public:
  // `nulls` is as in StrictJson, or empty.
  JsonBuilder(EvalContext& context, bool with_parts, absl::Span<const Datum> nulls = {})
      : context_(context), with_parts_(with_parts), nulls_(nulls) {}

  // Removes one value from the start of `text`. Unset if that is not strict JSON.
  absl::StatusOr<std::optional<JsonNode>> Take(absl::string_view& text) {
    // The parser would consume the character that ends a number.
    const size_t word = JsonWordBytes(text);
    const absl::string_view input = word > 0 ? text.substr(0, word) : text;
    rest_ = input;
    const bool valid = nlohmann::json::sax_parse(Input(this), Input(this), this,
                                                 nlohmann::json::input_format_t::json, word > 0);
    GRAPHDB_RETURN_IF_ERROR(status_);
    if (!valid) return std::nullopt;
    text.remove_prefix(input.size() - rest_.size());
    return std::optional(std::move(root_));
  }

  // How many bytes the parser had read when it failed.
  size_t error_position() const { return error_position_; }

  // NOLINTBEGIN(readability-identifier-naming): the parser calls these.
  bool null() { return Add({nulls_.empty() ? Datum() : nulls_[nulls_met_++]}); }
  bool boolean(bool value) { return Add({Datum::Boolean(value)}); }
  bool number_integer(int64_t value) { return Add({Datum::Integer(value)}); }
  bool number_unsigned(uint64_t value) {
    return Add({value > INT64_MAX ? Datum::Float(static_cast<double>(value)) : Count(value)});
  }
  bool number_float(double value, const std::string&) { return Add({Datum::Float(value)}); }
  bool string(std::string& value) { return Add({Datum::String(std::move(value))}); }
  static bool binary(nlohmann::json::binary_t&) { return false; }
  bool start_object(size_t) { return Open(/*is_map=*/true); }
  bool start_array(size_t) { return Open(/*is_map=*/false); }
  bool key(std::string& name) {
    open_.back().key = std::move(name);
    return true;
  }
  bool end_object() { return Close(); }
  bool end_array() { return Close(); }
  bool parse_error(size_t position, const std::string&, const nlohmann::json::exception&) {
    error_position_ = position;
    return false;
  }
  // NOLINTEND(readability-identifier-naming)

 private:
  struct Container {
    bool is_map = false;
    std::string key = {};
    DatumMap entries = {};
    DatumList items = {};
    std::vector<JsonNode> parts = {};
  };

  // Advancing it consumes the text and counts the work. A stop ends the text.
  class Input {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = char;
    using difference_type = std::ptrdiff_t;
    using pointer = const char*;
    using reference = char;

    explicit Input(JsonBuilder* builder) : builder_(builder) {}
    char operator*() const { return builder_->rest_.front(); }
    Input& operator++() {
      builder_->rest_.remove_prefix(1);
      if (builder_->rest_.size() % sizeof(Datum) == 0)
        builder_->status_.Update(CountWork(builder_->context_, 1));
      return *this;
    }
    bool operator==(const Input&) const {
      return builder_->rest_.empty() || !builder_->status_.ok();
    }

   private:
    JsonBuilder* builder_;
  };

  bool Open(bool is_map) {
    if (open_.size() == context_.limits->nesting_depth_max) {
      status_.Update(
          LimitError("nesting_depth_max", "the JSON is nested deeper than nesting_depth_max"));
    }
    open_.push_back({is_map});
    return status_.ok();
  }

  bool Close() {
    Container last = std::move(open_.back());
    open_.pop_back();
    return Add(
        {last.is_map ? Datum::Map(std::move(last.entries)) : Datum::List(std::move(last.items)), "",
         std::move(last.parts)});
  }

  bool Add(JsonNode node) {
    status_.Update(CountWork(context_, 1));
    if (open_.empty()) {
      root_ = std::move(node);
    } else {
      status_.Update(AddTo(open_.back(), std::move(node)));
    }
    return status_.ok();
  }

  absl::Status AddTo(Container& last, JsonNode node) {
    const size_t text = last.key.size() + (node.value.is_string() ? node.value.string().size() : 0);
    GRAPHDB_RETURN_IF_ERROR(Reserve(context_, (kMapEntryBytes + text) * (with_parts_ ? 2 : 1)));
    bool repeated = false;
    if (last.is_map) {
      repeated = !last.entries.insert_or_assign(last.key, node.value).second;
    } else {
      last.items.push_back(node.value);
    }
    if (with_parts_) {
      node.key = last.key;
      if (repeated) {
        GRAPHDB_RETURN_IF_ERROR(CountWork(context_, last.parts.size()));
        *std::ranges::find(last.parts, last.key, &JsonNode::key) = std::move(node);
      } else {
        last.parts.push_back(std::move(node));
      }
    }
    return AllowItems(context_, last.items.size());
  }

  EvalContext& context_;
  const bool with_parts_;
  const absl::Span<const Datum> nulls_;
  size_t nulls_met_ = 0;
  absl::string_view rest_;
  std::vector<Container> open_;
  JsonNode root_;
  size_t error_position_ = 0;
  absl::Status status_;
};

// `skipped` bytes of the value lie before `text`.
absl::StatusOr<JsonNode> TakeLenientJson(EvalContext& context, absl::string_view call,
                                         absl::string_view& text, bool with_parts, size_t skipped) {
  GRAPHDB_ASSIGN_OR_RETURN(const StrictJson strict, RewriteAsStrictJson(context, text));
  JsonBuilder builder(context, with_parts, strict.nulls);
  absl::string_view rewritten = strict.text;
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<JsonNode> node, builder.Take(rewritten));
  if (node.has_value()) {
    text.remove_prefix(strict.source_bytes);
    return *std::move(node);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const StrictJson up_to_error,
                           RewriteAsStrictJson(context, text, builder.error_position()));
  return InvalidArgument(call, absl::StrCat("the text is not valid JSON, at byte ",
                                            skipped + up_to_error.last_token + 1, " of a value"));
}

}  // namespace

absl::StatusOr<std::string> ToJson(EvalContext& context, const Datum& value, bool ignore_case) {
  JsonWriter writer(context);
  GRAPHDB_RETURN_IF_ERROR(ignore_case && value.is_map()
                              ? writer.WriteEntries(SortedIgnoringCase(value.map()))
                              : writer.Write(value));
  return writer.Take();
}

absl::StatusOr<JsonNode> TakeJsonNode(EvalContext& context, absl::string_view call,
                                      absl::string_view& text, bool with_parts) {
  const size_t size = text.size();
  const size_t building = context.building;
  text = SkipJsonBlanks(absl::StripPrefix(text, "\xEF\xBB\xBF"));
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<JsonNode> node,
                           JsonBuilder(context, with_parts).Take(text));
  if (!node.has_value()) {
    context.building = building;  // the first attempt holds nothing any more
    GRAPHDB_ASSIGN_OR_RETURN(node,
                             TakeLenientJson(context, call, text, with_parts, size - text.size()));
  }
  text = SkipJsonBlanks(text);
  return *std::move(node);
}

}  // namespace graphdb::cypher::library
// NOLINTEND(misc-no-recursion)
