// Tokenizer: divides a text into the tokens from which an analyzer makes its terms.
//
// One thread at a time.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/graph/text/word_breaker.h"

namespace graphdb::text {

enum class Tokens : uint8_t {
  kWords,
  kWordsAndPairs,      // of Chinese, Japanese and Korean characters
  kWordsAndAddresses,  // URLs and e-mail addresses
  kClassic,            // letters and digits, joined in acronyms, host names and product numbers
  kLetters,
  kBetweenSpaces,
  kWhole,
};

class Tokenizer {
 public:
  using Take = absl::FunctionRef<void(absl::string_view token)>;

  // `version` is that of the analyzer.
  Tokenizer(Tokens tokens, uint32_t version);

  void Divide(absl::string_view text, Take take);

 private:
  void DivideAddresses(absl::string_view text, Take take);
  void DivideRuns(absl::string_view text, Take take);

  const Tokens tokens_;
  const uint32_t version_;
  WordBreaker words_;
};

}  // namespace graphdb::text
