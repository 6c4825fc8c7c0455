// WordBreaker: finds the words of a text by the rules of ICU. Those for ASCII are few, so it
// applies them itself, and gives ICU only the parts of a text that have other characters.
//
// Invariant: Divide and DivideByIcu give the same words.
//
// One thread at a time.
#pragma once

#include <unicode/ubrk.h>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace graphdb::text {

class WordBreaker {
 public:
  using Take = absl::FunctionRef<void(absl::string_view word)>;

  explicit WordBreaker(bool emoji_are_words) : emoji_are_words_(emoji_are_words) {}

  // Requires a text without '@', which ICU takes for a letter.
  void Divide(absl::string_view text, Take take);
  void DivideByIcu(absl::string_view text, Take take);

 private:
  const bool emoji_are_words_;
  icu::LocalUBreakIteratorPointer breaks_;  // null until it is needed
};

}  // namespace graphdb::text
