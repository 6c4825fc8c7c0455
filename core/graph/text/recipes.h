// Recipe: what one analyzer does to a text, in one version.
//
// Invariant: a released recipe never changes, because stored indexes depend on its terms.
//
// Constants; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/graph/text/tokenizer.h"

namespace graphdb::text {

struct Recipe {
  // In the order in which they happen.
  enum Step : uint16_t {
    kWidth = 1 << 0,      // full-width and half-width forms become the usual ones
    kNonJoiner = 1 << 1,  // U+200C divides words
    kMutation = 1 << 2,   // the n or t before a capital vowel goes
    kDotlessI = 1 << 3,   // I becomes ı
    kDigits = 1 << 4,     // all decimal digits become those of ASCII
    kLower = 1 << 5,
    kFold = 1 << 6,        // accents go; it follows `letters`
    kApostrophe = 1 << 7,  // an apostrophe ends the word
    kPossessive = 1 << 8,  // 's goes, and so do the dots of an acronym
    kStop = 1 << 9,
    kAffixes = 1 << 10,  // AffixesOf(name)
    kStem = 1 << 11,     // Snowball
  };

  const char* name;
  Tokens tokens = Tokens::kWords;
  unsigned steps = kLower | kStem;
  const char* description = "Words in lower case, reduced to their stems in this language.";
  size_t elided_bytes_max = 0;  // of an article before an apostrophe
  // Replacements in lower case, separated by spaces: "a>b" replaces, and "a" removes.
  absl::string_view letters = {};
  absl::string_view stem_letters = {};  // the same, after stemming
  absl::string_view unfolded = {};      // a letter that kFold keeps
  const char* stemmer = nullptr;        // Snowball's name for it, if that is not `name`
};

// Null if that version has no such analyzer.
const Recipe* FindRecipe(absl::string_view name, uint32_t version);
// Sorted by name.
std::vector<const Recipe*> RecipesOf(uint32_t version);

}  // namespace graphdb::text
