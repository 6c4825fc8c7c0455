#include "core/graph/text/characters.h"

#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/utf8.h"

#ifndef __clang_analyzer__  // clang-tidy reads the system's headers
static_assert(U_ICU_VERSION_MAJOR_NUM == 72, "another ICU needs a new kAnalyzerVersion");
#endif

namespace graphdb::text {
namespace {

// Letters that Unicode does not decompose.
constexpr std::pair<UChar32, absl::string_view> kFolded[] = {
    {U'ß', "ss"}, {U'æ', "ae"}, {U'ð', "d"}, {U'ø', "o"}, {U'þ', "th"},
    {U'đ', "d"},  {U'ı', "i"},  {U'ł', "l"}, {U'œ', "oe"}};

}  // namespace

size_t CharactersOf(absl::string_view text) {
  return static_cast<size_t>(absl::c_count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

size_t AsciiPrefixBytes(absl::string_view text) {
  constexpr uint64_t kHighBits = 0x8080'8080'8080'8080;
  size_t bytes = 0;
  while (bytes + sizeof(uint64_t) <= text.size() &&
         (LoadFixed64(text.data() + bytes) & kHighBits) == 0) {
    bytes += sizeof(uint64_t);
  }
  while (bytes < text.size() && IsAscii(text[bytes])) ++bytes;
  return bytes;
}

UChar32 TakeLongCodePoint(absl::string_view* text) {
  const CodePoint first = DecodeUtf8(*text);
  text->remove_prefix(std::max<size_t>(first.bytes, 1));
  return first.bytes == 0 ? 0xfffd : static_cast<UChar32>(first.value);
}

void AppendCodePoint(UChar32 code_point, std::string* out) {
  std::array<uint8_t, U8_MAX_LENGTH> bytes{};
  size_t size = 0;
  U8_APPEND_UNSAFE(bytes, size, code_point == 0 ? 1 : code_point);
  out->append(bytes.begin(), bytes.begin() + static_cast<ptrdiff_t>(size));
}

void AppendFolded(UChar32 code_point, std::string* out) {
  UErrorCode status = U_ZERO_ERROR;
  std::array<UChar, 32> parts{};
  const int32_t size = unorm2_getDecomposition(unorm2_getNFKDInstance(&status), code_point,
                                               parts.data(), parts.size(), &status);
  std::u32string pieces(1, static_cast<char32_t>(code_point));
  const auto is_surrogate = [](UChar part) { return U_IS_SURROGATE(part); };
  if (size > 0 && absl::c_none_of(parts, is_surrogate))
    pieces.assign(parts.data(), parts.data() + size);
  for (const char32_t piece : pieces) {
    const UChar32 lower = u_tolower(static_cast<UChar32>(piece));
    if (ublock_getCode(lower) == UBLOCK_COMBINING_DIACRITICAL_MARKS) continue;
    const auto* const folded =
        absl::c_find_if(kFolded, [lower](const auto& one) { return one.first == lower; });
    folded == std::end(kFolded) ? AppendCodePoint(lower, out)
                                : absl::StrAppend(out, folded->second);
  }
}

std::string WithUsualWidth(absl::string_view text) {
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2* const forms = unorm2_getNFKCInstance(&status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  std::u32string usual;
  while (!text.empty()) {
    UChar32 code_point = TakeCodePoint(&text);
    std::array<UChar, 4> parts{};
    if (ublock_getCode(code_point) == UBLOCK_HALFWIDTH_AND_FULLWIDTH_FORMS &&
        unorm2_getRawDecomposition(forms, code_point, parts.data(), parts.size(), &status) == 1) {
      code_point = parts[0];
      // Half-width Katakana has the mark of a voiced sound as a character of its own.
      const UChar32 voiced =
          usual.empty() ? -1
                        : unorm2_composePair(forms, static_cast<UChar32>(usual.back()), code_point);
      if (voiced >= 0) {
        usual.pop_back();
        code_point = voiced;
      }
    }
    usual.push_back(static_cast<char32_t>(code_point));
  }
  std::string out;
  for (const char32_t one : usual) AppendCodePoint(static_cast<UChar32>(one), &out);
  return out;
}

}  // namespace graphdb::text
