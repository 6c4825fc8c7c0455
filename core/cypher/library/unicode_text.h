// Operations on UTF-8 text that follow Unicode, through ICU. None depends on the locale of the
// process.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

// Full case mapping, so the length may change.
std::string ToUpperCase(absl::string_view text);
std::string ToUpperCaseIn(absl::string_view text, absl::string_view language_tag);
std::string ToLowerCase(absl::string_view text);

// Removes the code points of `characters`, or white space if that is unset.
absl::string_view TrimText(absl::string_view text, bool front, bool back,
                           std::optional<absl::string_view> characters);

// Unset unless `form` is NFC, NFD, NFKC or NFKD.
std::optional<std::string> NormalizeText(absl::string_view text, absl::string_view form);
// Whether no normal form combines or reorders this code point with those before it.
bool BeginsNormalizationUnit(char32_t code_point);

// A byte that is not valid UTF-8 counts as a code point of that value.
std::u32string CodePointsOf(absl::string_view text);
std::string TextOf(std::u32string_view code_points);
bool IsUnicodeLetter(char32_t code_point);
bool IsLetterOrNumber(char32_t code_point);
bool IsUpperCase(char32_t code_point);
bool IsLowerCase(char32_t code_point);
// Simple case mapping, from one code point to one.
char32_t UpperCaseOf(char32_t code_point);
char32_t LowerCaseOf(char32_t code_point);
char32_t TitleCaseOf(char32_t code_point);

}  // namespace graphdb::cypher
