#include "sim/statements/spelling.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/utf8.h"

namespace graphdb::sim {
namespace {

bool IsPlainName(absl::string_view name) {
  return !name.empty() && !absl::ascii_isdigit(name[0]) &&
         std::all_of(name.begin(), name.end(),
                     [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

// \u takes four digits: above 0xffff a pair of surrogates.
std::string UnicodeEscape(uint32_t code) {
  if (code < 0x10000) return absl::StrFormat("\\u%04x", code);
  const uint32_t rest = code - 0x10000;
  return absl::StrFormat("\\u%04x\\u%04X", 0xd800 + (rest >> 10), 0xdc00 + (rest & 0x3ff));
}

}  // namespace

std::string Spelling::Word(absl::string_view word) {
  return Otherwise(6) ? absl::AsciiStrToLower(word) : std::string(word);
}

std::string Spelling::Name(absl::string_view name) {
  if (!Otherwise(8) && IsPlainName(name)) return std::string(name);
  return absl::StrCat("`", absl::StrReplaceAll(name, {{"`", "``"}}), "`");
}

std::string Spelling::Text(absl::string_view text) {
  const char quote = Otherwise(3) ? '"' : '\'';
  const bool escapes = Otherwise(4);
  std::string out(1, quote);
  while (!text.empty()) {
    const CodePoint point = DecodeUtf8(text);
    const absl::string_view character = text.substr(0, std::max(1u, point.bytes));
    text.remove_prefix(character.size());
    static constexpr absl::string_view kEscaped = "\b\f\n\r\t\\";
    static constexpr absl::string_view kLetters = "bfnrt\\";
    const size_t known = kEscaped.find(character[0]);
    if ((escapes && Otherwise(2)) || point.value == 0) {
      out += UnicodeEscape(point.value);
    } else if (known != absl::string_view::npos) {
      absl::StrAppend(&out, "\\", std::string(1, kLetters[known]));
    } else {
      absl::StrAppend(&out, character[0] == quote ? "\\" : "", character);
    }
  }
  return out + quote;
}

std::string Spelling::Integer(int64_t value) {
  if (value < 0 || !Otherwise(8)) return absl::StrCat(value);
  return Otherwise(2) ? absl::StrFormat("0o%o", value) : absl::StrFormat("0x%X", value);
}

std::string Spelling::Float(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-INF" : "INF";
  if (Otherwise(6)) return absl::StrFormat("%.17E", value);
  const std::string text = absl::StrFormat("%.17g", value);
  return text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
}

std::string Spelling::Space() {
  static constexpr const char* kSpaces[] = {"\n", "\t ", " /* it's * no end */ ", " // it's\n"};
  return Otherwise(6) ? kSpaces[rng_.Below(std::size(kSpaces))] : " ";
}

}  // namespace graphdb::sim
