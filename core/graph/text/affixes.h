// Light stemming: tables of the endings and prefixes that inflection adds to a word. They serve the
// languages that Snowball lacks, and those whose words must match with and without accents.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace graphdb::text {

// One step of a stemmer. The first rule that fits the word is applied.
struct Affixes {
  size_t kept;              // the characters that must remain beside the affix
  absl::string_view rules;  // separated by spaces: "s" removes an affix, and "aux>al" replaces it
  bool prefixes = false;
};

// It never removes the whole word.
void RemoveAffixes(absl::Span<const Affixes> steps, std::string* word);

// The steps of a language, for words whose letters its analyzer has normalized. Empty if it has
// none. A change needs a new kAnalyzerVersion.
absl::Span<const Affixes> AffixesOf(absl::string_view language);

}  // namespace graphdb::text
