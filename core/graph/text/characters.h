// The operations on single characters that the analyzers share.
//
// Pure functions; thread-safe.
#pragma once

#include <unicode/umachine.h>

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::text {

size_t CharactersOf(absl::string_view text);
inline bool IsAscii(char byte) { return static_cast<unsigned char>(byte) < 0x80; }
size_t AsciiPrefixBytes(absl::string_view text);
// These two remove the first code point of `text`. A malformed one is U+FFFD.
UChar32 TakeLongCodePoint(absl::string_view* text);
inline UChar32 TakeCodePoint(absl::string_view* text) {
  if (!IsAscii(text->front())) return TakeLongCodePoint(text);
  const UChar32 first = static_cast<unsigned char>(text->front());
  text->remove_prefix(1);
  return first;
}
// U+0000 becomes U+0001, because no term has a zero byte.
void AppendCodePoint(UChar32 code_point, std::string* out);
// In lower case and without accents.
void AppendFolded(UChar32 code_point, std::string* out);
// Replaces full-width Latin and half-width Katakana by their usual forms.
std::string WithUsualWidth(absl::string_view text);

}  // namespace graphdb::text
