#include "core/cypher/library/lenient_json.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher::library {
namespace {

constexpr size_t kUnicodeEscapeBytes = 6;

// Letters, digits and `others`. With `beyond_ascii`, also all other characters of Unicode.
size_t JsonRunBytes(absl::string_view text, absl::string_view others, bool beyond_ascii) {
  const auto belongs = [=](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return absl::ascii_isalnum(byte) ||
           (byte >= 0x80 ? beyond_ascii : absl::StrContains(others, c));
  };
  return static_cast<size_t>(std::ranges::find_if_not(text, belongs) - text.begin());
}

// The value of a word that becomes a null in the strict text.
std::optional<Datum> ValueBehindNull(absl::string_view word) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (word == "null") return Datum();
  if (word == "NaN") return Datum::Float(std::numeric_limits<double>::quiet_NaN());
  if (word == "Infinity" || word == "+Infinity" || word == "+INF") return Datum::Float(kInfinity);
  if (word == "-Infinity" || word == "-INF") return Datum::Float(-kInfinity);
  double number = 0;
  const bool overflows = word.find_first_not_of("0123456789.eE+-") == absl::string_view::npos &&
                         absl::SimpleAtod(word, &number) && std::isinf(number);
  return overflows ? std::optional(Datum::Float(number)) : std::nullopt;
}

// The first six bits of the \uXXXX at the start of `text`, which tell the halves of a pair.
uint32_t SurrogateBits(absl::string_view text) {
  uint32_t unit = 0;
  const bool valid = text.size() >= kUnicodeEscapeBytes && absl::StartsWith(text, "\\u") &&
                     absl::SimpleHexAtoi(text.substr(2, 4), &unit);
  return valid ? unit & 0xfc00 : 0;
}

// Moves one character or escape of a string. Half of a surrogate pair becomes U+FFFD.
void MoveJsonCharacter(absl::string_view& rest, std::string& out) {
  const uint32_t bits = SurrogateBits(rest);
  if (bits == 0xd800 || bits == 0xdc00) {
    const bool paired = bits == 0xd800 && SurrogateBits(rest.substr(kUnicodeEscapeBytes)) == 0xdc00;
    const absl::string_view taken = rest.substr(0, (paired ? 2 : 1) * kUnicodeEscapeBytes);
    absl::StrAppend(&out, paired ? taken : "\\ufffd");
    rest.remove_prefix(taken.size());
    return;
  }
  const bool escaped = rest.size() > 1 && absl::ConsumePrefix(&rest, "\\");
  const char c = rest[0];
  rest.remove_prefix(1);
  if (escaped && static_cast<unsigned char>(c) < ' ') {
    absl::StrAppendFormat(&out, "\\u%04x", c);
    return;
  }
  if (c == '"' || (escaped && absl::StrContains("\\bfnrtu", c))) out += '\\';
  out += c;
}

absl::Status MoveJsonString(EvalContext& context, absl::string_view& rest, std::string& out) {
  const char quote = rest[0];
  rest.remove_prefix(1);
  out += '"';
  for (size_t moved = 1; !rest.empty() && rest[0] != quote; ++moved) {
    if (moved % sizeof(Datum) == 0) GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    MoveJsonCharacter(rest, out);
  }
  if (absl::ConsumePrefix(&rest, {&quote, 1})) out += '"';
  return absl::OkStatus();
}

// Moves a key without quotes, a number or a word. False if there is none.
bool MoveJsonWord(absl::string_view& rest, bool may_be_key, StrictJson& json) {
  const size_t name = may_be_key ? JsonRunBytes(rest, "_$@#*+-", /*beyond_ascii=*/true) : 0;
  const bool is_key = name > 0 && absl::StartsWith(SkipJsonBlanks(rest.substr(name)), ":");
  const absl::string_view word = rest.substr(0, is_key ? name : JsonWordBytes(rest));
  rest.remove_prefix(word.size());
  if (is_key) {
    absl::StrAppend(&json.text, "\"", word, "\"");
  } else if (const std::optional<Datum> value = ValueBehindNull(word)) {
    json.nulls.push_back(*value);
    json.text += "null ";
  } else {
    absl::StrAppend(&json.text, word, " ");
  }
  return !word.empty();
}

}  // namespace

absl::string_view SkipJsonBlanks(absl::string_view text) {
  for (;;) {
    text = absl::StripLeadingAsciiWhitespace(text);
    if (absl::StartsWith(text, "//")) {
      text.remove_prefix(std::min(text.find_first_of("\r\n"), text.size()));
      continue;
    }
    const size_t end = absl::StartsWith(text, "/*") ? text.find("*/", 2) : absl::string_view::npos;
    if (end == absl::string_view::npos) return text;
    text.remove_prefix(end + 2);
  }
}

size_t JsonWordBytes(absl::string_view text) {
  return JsonRunBytes(text, ".+-", /*beyond_ascii=*/false);
}

absl::StatusOr<StrictJson> RewriteAsStrictJson(EvalContext& context, absl::string_view source,
                                               size_t bytes_wanted) {
  StrictJson json;
  absl::string_view rest = source;
  int64_t depth = 0;
  do {
    const size_t bytes = json.text.size() + json.nulls.size() * sizeof(Datum);
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    rest = SkipJsonBlanks(rest);
    json.last_token = source.size() - rest.size();
    if (rest.empty()) break;
    if (absl::StrContains("{}[],:", rest[0])) {
      if (rest[0] == '{' || rest[0] == '[') ++depth;
      if (rest[0] == '}' || rest[0] == ']') --depth;
      json.text += rest[0];
      rest.remove_prefix(1);
    } else if (rest[0] == '"' || rest[0] == '\'') {
      GRAPHDB_RETURN_IF_ERROR(MoveJsonString(context, rest, json.text));
    } else if (!MoveJsonWord(rest, /*may_be_key=*/depth > 0, json)) {
      break;
    }
    GRAPHDB_RETURN_IF_ERROR(
        Reserve(context, json.text.size() + json.nulls.size() * sizeof(Datum) - bytes));
  } while (depth > 0 && json.text.size() < bytes_wanted);
  json.source_bytes = source.size() - rest.size();
  return json;
}

}  // namespace graphdb::cypher::library
