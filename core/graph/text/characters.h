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
// Removes the first code point of `text`. A malformed one is U+FFFD.
UChar32 TakeCodePoint(absl::string_view* text);
// U+0000 becomes U+0001, because no term has a zero byte.
void AppendCodePoint(UChar32 code_point, std::string* out);
// In lower case and without accents.
void AppendFolded(UChar32 code_point, std::string* out);
// Replaces full-width Latin and half-width Katakana by their usual forms.
std::string WithUsualWidth(absl::string_view text);

}  // namespace graphdb::text
