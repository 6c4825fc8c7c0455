#include "core/cypher/library/unicode_text.h"

#include <unicode/bytestream.h>
#include <unicode/casemap.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/base/utf8.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher {
namespace {

// Calls convert(source, sink, error). Limits::string_bytes_max keeps the size within 32 bits.
template <typename Convert>
std::string Converted(absl::string_view text, const Convert& convert) {
  std::string out;
  icu::StringByteSink<std::string> sink(&out, static_cast<int32_t>(text.size()));
  UErrorCode error = U_ZERO_ERROR;
  convert(icu::StringPiece(text.data(), static_cast<int32_t>(text.size())), sink, error);
  GRAPHDB_CHECK(U_SUCCESS(error) != 0) << u_errorName(error);
  return out;
}

}  // namespace

std::string ToUpperCase(absl::string_view text) { return ToUpperCaseIn(text, ""); }

std::string ToUpperCaseIn(absl::string_view text, absl::string_view language_tag) {
  const std::string language(language_tag.substr(0, language_tag.find('-')));
  return Converted(text, [&](icu::StringPiece source, icu::ByteSink& sink, UErrorCode& error) {
    icu::CaseMap::utf8ToUpper(language.c_str(), 0, source, sink, nullptr, error);
  });
}

std::string ToLowerCase(absl::string_view text) {
  return Converted(text, [](icu::StringPiece source, icu::ByteSink& sink, UErrorCode& error) {
    icu::CaseMap::utf8ToLower("", 0, source, sink, nullptr, error);
  });
}

absl::string_view TrimText(absl::string_view text, bool front, bool back,
                           std::optional<absl::string_view> characters) {
  constexpr uint32_t kNextLine = 0x85;  // It is no white space in Java.
  std::set<uint32_t> listed;
  for (absl::string_view rest = characters.value_or(""); !rest.empty();) {
    const CodePoint point = DecodeUtf8(rest);
    listed.insert(point.value);
    rest.remove_prefix(std::max(point.bytes, 1u));
  }
  const auto removed = [&](CodePoint point) {
    if (point.bytes == 0) return false;
    return characters.has_value()
               ? listed.count(point.value) > 0
               : u_isWhitespace(static_cast<UChar32>(point.value)) != 0 && point.value != kNextLine;
  };
  while (front && !text.empty() && removed(DecodeUtf8(text))) {
    text.remove_prefix(DecodeUtf8(text).bytes);
  }
  while (back && !text.empty()) {
    size_t last = text.size() - 1;
    while (last > 0 && (static_cast<unsigned char>(text[last]) & 0xc0) == 0x80) --last;
    if (!removed(DecodeUtf8(text.substr(last)))) break;
    text = text.substr(0, last);
  }
  return text;
}

std::optional<std::string> NormalizeText(absl::string_view text, absl::string_view form) {
  const auto is = [form](absl::string_view name) { return absl::EqualsIgnoreCase(form, name); };
  if (!is("NFC") && !is("NFD") && !is("NFKC") && !is("NFKD")) return std::nullopt;
  const char* const data = is("NFC") || is("NFD") ? "nfc" : "nfkc";
  const UNormalization2Mode mode = is("NFC") || is("NFKC") ? UNORM2_COMPOSE : UNORM2_DECOMPOSE;
  return Converted(text, [&](icu::StringPiece source, icu::ByteSink& sink, UErrorCode& error) {
    const icu::Normalizer2* const forms = icu::Normalizer2::getInstance(nullptr, data, mode, error);
    if (forms != nullptr) forms->normalizeUTF8(0, source, sink, nullptr, error);
  });
}

bool BeginsNormalizationUnit(char32_t code_point) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const canonical = icu::Normalizer2::getNFCInstance(error);
  const icu::Normalizer2* const compatible = icu::Normalizer2::getNFKCInstance(error);
  GRAPHDB_CHECK(U_SUCCESS(error) != 0) << u_errorName(error);
  const auto point = static_cast<UChar32>(code_point);
  return canonical->hasBoundaryBefore(point) != 0 && compatible->hasBoundaryBefore(point) != 0;
}

std::u32string CodePointsOf(absl::string_view text) {
  std::u32string points;
  while (!text.empty()) {
    const CodePoint point = DecodeUtf8(text);
    const uint32_t value = point.bytes == 0 ? static_cast<unsigned char>(text[0]) : point.value;
    points += static_cast<char32_t>(value);
    text.remove_prefix(std::max(point.bytes, 1u));
  }
  return points;
}

std::string TextOf(std::u32string_view code_points) {
  std::string text;
  for (const char32_t point : code_points) AppendUtf8(point, text);
  return text;
}

bool IsUnicodeLetter(char32_t code_point) {
  return u_isalpha(static_cast<UChar32>(code_point)) != 0;
}
bool IsLetterOrNumber(char32_t code_point) {
  return (U_GET_GC_MASK(static_cast<UChar32>(code_point)) & (U_GC_L_MASK | U_GC_N_MASK)) != 0;
}
bool IsUpperCase(char32_t code_point) { return u_isupper(static_cast<UChar32>(code_point)) != 0; }
bool IsLowerCase(char32_t code_point) { return u_islower(static_cast<UChar32>(code_point)) != 0; }

char32_t UpperCaseOf(char32_t code_point) {
  return static_cast<char32_t>(u_toupper(static_cast<UChar32>(code_point)));
}
char32_t LowerCaseOf(char32_t code_point) {
  return static_cast<char32_t>(u_tolower(static_cast<UChar32>(code_point)));
}
char32_t TitleCaseOf(char32_t code_point) {
  return static_cast<char32_t>(u_totitle(static_cast<UChar32>(code_point)));
}

}  // namespace graphdb::cypher
