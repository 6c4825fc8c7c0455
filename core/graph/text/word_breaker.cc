#include "core/graph/text/word_breaker.h"

#include <unicode/uchar.h>
#include <unicode/utext.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/graph/text/characters.h"

namespace graphdb::text {
namespace {

bool IsAsciiLetter(char byte) { return absl::ascii_isalpha(static_cast<unsigned char>(byte)); }
bool IsAsciiDigit(char byte) { return absl::ascii_isdigit(static_cast<unsigned char>(byte)); }
bool IsInAsciiWord(char byte) {
  return absl::ascii_isalnum(static_cast<unsigned char>(byte)) || byte == '_';
}

// Whether the sign at `at` joins its neighbors, as in "it's" and "1,000". Requires one before it.
bool JoinsNeighbors(absl::string_view text, size_t at) {
  if (at + 1 == text.size()) return false;
  const char sign = text[at];
  const bool joins_both = sign == '.' || sign == '\'';
  if (!joins_both && sign != ',' && sign != ';') return false;
  return (IsAsciiDigit(text[at - 1]) && IsAsciiDigit(text[at + 1])) ||
         (joins_both && IsAsciiLetter(text[at - 1]) && IsAsciiLetter(text[at + 1]));
}

void DivideAscii(absl::string_view text, WordBreaker::Take take) {
  for (size_t at = 0; at < text.size(); ++at) {
    if (!IsInAsciiWord(text[at])) continue;
    const size_t begin = at;
    while (at < text.size() && (IsInAsciiWord(text[at]) || JoinsNeighbors(text, at))) ++at;
    const absl::string_view word = text.substr(begin, at - begin);
    if (word != "_") take(word);
  }
}

// Between a space and an ASCII word there is always a boundary, and no rule looks across it. After
// a space alone there may be none, because a combining mark belongs to the space.
bool IsSafeCut(absl::string_view text, size_t at) {
  return at == 0 || at == text.size() || (text[at - 1] == ' ' && IsInAsciiWord(text[at]));
}

bool HasEmoji(absl::string_view text) {
  constexpr UChar32 kKeycap = 0x20e3;
  while (!text.empty()) {
    const UChar32 one = TakeCodePoint(&text);
    if (one == kKeycap || u_hasBinaryProperty(one, UCHAR_EXTENDED_PICTOGRAPHIC) ||
        u_hasBinaryProperty(one, UCHAR_EMOJI_PRESENTATION)) {
      return true;
    }
  }
  return false;
}

UBreakIterator* OpenWordBreaks() {
  UErrorCode status = U_ZERO_ERROR;
  UBreakIterator* const breaks = ubrk_open(UBRK_WORD, "", nullptr, 0, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  return breaks;
}

// Opening an iterator looks its rules up by name, which takes much longer than a copy.
UBreakIterator* NewWordBreaks() {
  static const UBreakIterator* const kOriginal = OpenWordBreaks();
  UErrorCode status = U_ZERO_ERROR;
  UBreakIterator* const breaks = ubrk_clone(kOriginal, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  return breaks;
}

}  // namespace

void WordBreaker::Divide(absl::string_view text, Take take) {
  GRAPHDB_CHECK_SIM(!absl::StrContains(text, '@'));
  for (size_t begin = AsciiPrefixBytes(text); begin < text.size(); begin = AsciiPrefixBytes(text)) {
    size_t end = begin + 1;
    while (!IsSafeCut(text, begin)) --begin;
    while (!IsSafeCut(text, end)) ++end;
    DivideAscii(text.substr(0, begin), take);
    DivideByIcu(text.substr(begin, end - begin), take);
    text.remove_prefix(end);
  }
  DivideAscii(text, take);
}

void WordBreaker::DivideByIcu(absl::string_view text, Take take) {
  if (breaks_.isNull()) breaks_.adoptInstead(NewWordBreaks());
  UErrorCode status = U_ZERO_ERROR;
  UText source = UTEXT_INITIALIZER;
  utext_openUTF8(&source, text.data(), static_cast<int64_t>(text.size()), &status);
  UBreakIterator* const breaks = breaks_.getAlias();
  ubrk_setUText(breaks, &source, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  for (int32_t begin = 0, end = 0; (end = ubrk_next(breaks)) != UBRK_DONE; begin = end) {
    const absl::string_view part =
        text.substr(static_cast<size_t>(begin), static_cast<size_t>(end - begin));
    const bool is_word = ubrk_getRuleStatus(breaks) >= UBRK_WORD_NONE_LIMIT;
    if (is_word || (emoji_are_words_ && HasEmoji(part))) take(part);
  }
  utext_close(&source);
}

}  // namespace graphdb::text
