// The character classes of Java's regular expressions.
//
// Pure functions; thread-safe.
#pragma once

#include <unicode/uniset.h>

#include <optional>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

// The class of \p{name}. `unicode` is the flag U, without which the names of POSIX cover only
// ASCII.
std::optional<icu::UnicodeSet> JavaClassNamed(absl::string_view name, bool unicode);
// The class of \d, \s, \w, \h or \v, or its complement for the capital letter.
std::optional<icu::UnicodeSet> JavaClassOfLetter(char letter, bool unicode);
// The class of all lower, upper and title case letters if `named` is one of those, or else `named`.
icu::UnicodeSet InEveryCase(const icu::UnicodeSet& named);
// Adds the other cases of each letter, beyond ASCII only if `unicode`.
void AddOtherCases(bool unicode, icu::UnicodeSet* letters);

}  // namespace graphdb::cypher
