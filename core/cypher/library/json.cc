#include "core/cypher/library/json.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"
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
        WriteScalar(value);
        return absl::OkStatus();
    }
  }

  template <typename Entries>
  absl::Status WriteEntries(const Entries& entries) {
    text_ += '{';
    bool first = true;
    for (const auto& [key, item] : entries) {
      if (!std::exchange(first, false)) text_ += ',';
      WriteString(key);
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

  void WriteString(absl::string_view text) {
    text_ += '"';
    for (const char c : text) {
      if (c != '"' && c != '\\' && static_cast<unsigned char>(c) >= ' ') {
        text_ += c;
      } else if (const size_t at = kJsonEscaped.find(c); at != absl::string_view::npos) {
        text_ += {'\\', kJsonEscapes[at]};
      } else {
        absl::StrAppendFormat(&text_, "\\u%04X", c);
      }
    }
    text_ += '"';
  }

  void WriteScalar(const Datum& value) {
    if (value.is_null() || value.is_boolean() ||
        (value.is_number() && std::isfinite(value.number()))) {
      text_ += value.ToString();
    } else {
      WriteString(value.is_bytes() ? absl::Base64Escape(value.bytes()) : JavaText(value));
    }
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

class JsonReader {
 public:
  JsonReader(EvalContext& context, absl::string_view call, absl::string_view& text, bool with_parts)
      : context_(context), call_(call), size_(text.size()), rest_(text), with_parts_(with_parts) {}

  absl::StatusOr<JsonNode> Read() {
    absl::ConsumePrefix(&rest_, "\xEF\xBB\xBF");
    for (;;) {
      GRAPHDB_ASSIGN_OR_RETURN(std::optional<JsonNode> node, BeginValue());
      while (node.has_value()) {
        SkipBlanks();
        if (open_.empty()) return *std::move(node);
        GRAPHDB_RETURN_IF_ERROR(Add(*std::exchange(node, std::nullopt)));
        if (TakeEnd()) {
          node = Close();
        } else if (!absl::ConsumePrefix(&rest_, ",")) {
          return Malformed();
        }
      }
    }
  }

 private:
  struct Container {
    bool is_map = false;
    std::string key = {};
    DatumMap entries = {};
    DatumList items = {};
    std::vector<JsonNode> parts = {};
  };

  absl::Status Malformed() const {
    return InvalidArgument(call_, absl::StrCat("the text is not valid JSON, at byte ",
                                               size_ - rest_.size() + 1, " of a value"));
  }

  void SkipBlanks() {
    for (;;) {
      rest_ = absl::StripLeadingAsciiWhitespace(rest_);
      if (absl::StartsWith(rest_, "//")) {
        rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
        continue;
      }
      const size_t end =
          absl::StartsWith(rest_, "/*") ? rest_.find("*/", 2) : absl::string_view::npos;
      if (end == absl::string_view::npos) return;
      rest_.remove_prefix(end + 2);
    }
  }

  bool TakeEnd() { return absl::ConsumePrefix(&rest_, open_.back().is_map ? "}" : "]"); }

  // Reads a key where one is due, and what follows. Unset if that opens a container with content.
  absl::StatusOr<std::optional<JsonNode>> BeginValue() {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1));
    SkipBlanks();
    if (!open_.empty() && open_.back().is_map) GRAPHDB_RETURN_IF_ERROR(ReadKey());
    const bool is_map = absl::ConsumePrefix(&rest_, "{");
    if (!is_map && !absl::ConsumePrefix(&rest_, "[")) {
      GRAPHDB_ASSIGN_OR_RETURN(Datum scalar, ReadScalar());
      return std::optional(JsonNode{std::move(scalar)});
    }
    if (open_.size() == context_.limits->nesting_depth_max)
      return LimitError("nesting_depth_max", "the JSON is nested deeper than nesting_depth_max");
    open_.push_back({is_map});
    SkipBlanks();
    return TakeEnd() ? std::optional(Close()) : std::nullopt;
  }

  absl::Status Add(JsonNode node) {
    Container& last = open_.back();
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

  JsonNode Close() {
    Container last = std::move(open_.back());
    open_.pop_back();
    return {last.is_map ? Datum::Map(std::move(last.entries)) : Datum::List(std::move(last.items)),
            "", std::move(last.parts)};
  }

  bool AtQuote() const { return !rest_.empty() && (rest_[0] == '"' || rest_[0] == '\''); }

  absl::Status ReadKey() {
    if (AtQuote()) {
      GRAPHDB_ASSIGN_OR_RETURN(open_.back().key, ReadString());
    } else {
      const auto in_name = [](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte >= 0x80 || absl::ascii_isalnum(byte) || absl::StrContains("_$@#*+-", c);
      };
      const absl::string_view name = rest_.substr(
          0, static_cast<size_t>(std::ranges::find_if_not(rest_, in_name) - rest_.begin()));
      if (name.empty() || FirstInvalidUtf8(name).has_value()) return Malformed();
      open_.back().key = std::string(name);
      rest_.remove_prefix(name.size());
    }
    SkipBlanks();
    if (!absl::ConsumePrefix(&rest_, ":")) return Malformed();
    SkipBlanks();
    return absl::OkStatus();
  }

  Result ReadScalar() {
    constexpr double kInfinity = std::numeric_limits<double>::infinity();
    if (AtQuote()) {
      GRAPHDB_ASSIGN_OR_RETURN(std::string text, ReadString());
      return Datum::String(std::move(text));
    }
    const auto in_word = [](char c) {
      return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '+' || c == '-';
    };
    const absl::string_view word = rest_.substr(
        0, static_cast<size_t>(std::ranges::find_if_not(rest_, in_word) - rest_.begin()));
    std::optional<Datum> value = NumberOf(word);
    if (word == "null") value = Datum();
    if (word == "true" || word == "false") value = Datum::Boolean(word == "true");
    if (word == "NaN") value = Datum::Float(std::numeric_limits<double>::quiet_NaN());
    if (word == "Infinity" || word == "+Infinity" || word == "+INF")
      value = Datum::Float(kInfinity);
    if (word == "-Infinity" || word == "-INF") value = Datum::Float(-kInfinity);
    if (!value.has_value()) return Malformed();
    rest_.remove_prefix(word.size());
    return *std::move(value);
  }

  // An integer that is too large becomes a float.
  static std::optional<Datum> NumberOf(absl::string_view word) {
    const absl::string_view digits = absl::StripPrefix(word, "-");
    const auto digit_at = [digits](size_t at) {
      return at < digits.size() && absl::ascii_isdigit(static_cast<unsigned char>(digits[at]));
    };
    const size_t point = digits.find('.');
    if (!digit_at(0) || (digits[0] == '0' && digit_at(1)) ||
        digits.find_first_of("xX") != absl::string_view::npos ||
        (point != absl::string_view::npos && !digit_at(point + 1))) {
      return std::nullopt;
    }
    if (int64_t integer = 0; absl::SimpleAtoi(word, &integer)) return Datum::Integer(integer);
    double number = 0;
    return absl::SimpleAtod(word, &number) ? std::optional(Datum::Float(number)) : std::nullopt;
  }

  absl::StatusOr<std::string> ReadString() {
    const char quote = rest_[0];
    rest_.remove_prefix(1);
    std::string text;
    while (!rest_.empty() && rest_[0] != quote) {
      if (static_cast<unsigned char>(rest_[0]) < ' ') return Malformed();
      if (absl::StartsWith(rest_, "\\u")) {
        GRAPHDB_RETURN_IF_ERROR(AppendCodeUnits(text));
        continue;
      }
      const bool escaped = rest_.size() > 1 && absl::ConsumePrefix(&rest_, "\\");
      const size_t at = escaped ? kJsonEscapes.find(rest_[0]) : absl::string_view::npos;
      text += at == absl::string_view::npos ? rest_[0] : kJsonEscaped[at];
      rest_.remove_prefix(1);
    }
    if (rest_.empty() || FirstInvalidUtf8(text).has_value()) return Malformed();
    rest_.remove_prefix(1);
    return text;
  }

  // The escape at the start of the rest, as a unit of UTF-16.
  std::optional<uint32_t> PeekCodeUnit() const {
    if (!absl::StartsWith(rest_, "\\u")) return std::nullopt;
    const absl::string_view digits = rest_.substr(2, 4);
    uint32_t unit = 0;
    const bool valid = digits.size() == 4 && digits.find_first_not_of("0123456789abcdefABCDEF") ==
                                                 absl::string_view::npos;
    return valid && absl::SimpleHexAtoi(digits, &unit) ? std::optional(unit) : std::nullopt;
  }

  // Half of a surrogate pair becomes the replacement character.
  absl::Status AppendCodeUnits(std::string& text) {
    constexpr size_t kEscapeBytes = 6;
    const std::optional<uint32_t> unit = PeekCodeUnit();
    if (!unit.has_value()) return Malformed();
    rest_.remove_prefix(kEscapeBytes);
    const uint32_t low = PeekCodeUnit().value_or(0);
    if ((*unit & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
      rest_.remove_prefix(kEscapeBytes);
      AppendUtf8(0x10000 + ((*unit & 0x3ff) << 10) + (low & 0x3ff), text);
    } else {
      AppendUtf8((*unit & 0xf800) == 0xd800 ? 0xfffd : *unit, text);
    }
    return absl::OkStatus();
  }

  EvalContext& context_;
  const absl::string_view call_;
  const size_t size_;
  absl::string_view& rest_;
  const bool with_parts_;
  std::vector<Container> open_;
};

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
  return JsonReader(context, call, text, with_parts).Read();
}

}  // namespace graphdb::cypher::library
// NOLINTEND(misc-no-recursion)
