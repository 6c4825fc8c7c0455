// Goal: the shortcuts for ASCII change no word and no term. WordBreaker is compared with ICU alone,
// on all short texts and on random ones. GRAPHDB_SEED picks the seed.
#include "core/graph/text/word_breaker.h"

#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/env/random.h"
#include "core/graph/text/analyzer.h"
#include "gtest/gtest.h"

namespace graphdb::text {
namespace {

constexpr absl::string_view kAsciiPieces[] = {"a", "Z", "I", "s",  "the", "0", "19", " ",
                                              " ", " ", "_", ".",  "'",   ",", ";",  ":",
                                              "-", "#", "*", "\"", "\r",  "\n"};
// Each class of the word rules, the scripts that have dictionaries, and malformed UTF-8.
constexpr absl::string_view kOtherPieces[] = {
    "é",       "İ",      "я",      "א",      "٣",        "’",      "·",      "․",      "٬",
    "‿",       "\u00a0", "\u2003", "\u3000", "\u0085",   "\u0301", "\u00ad", "\u200c", "\u200d",
    "\ufe0f",  "\u20e3", "\u094d", "\u0640", "©",        "ℹ",      "😀",     "🏽",     "🇩",
    "ภาษาไทย", "ก",      "\u0e31", "ພາສາ",   "ខ្មែរ",     "မြန်",    "ᥐ",      "東",     "の",
    "タ",      "한",     "Ａ",     "\xff",   "\xe2\x80", "\x80"};

class TrickyTexts {
 public:
  TrickyTexts() : rng_(Seed()) { std::cout << "seed: " << Seed() << "\n"; }

  // It has no '@'.
  std::string Next() {
    const uint64_t others_in_20 = rng_.Below(10);
    std::string text;
    for (uint64_t left = rng_.Below(30); left > 0; --left) {
      if (rng_.Below(20) < others_in_20) {
        absl::StrAppend(&text, kOtherPieces[rng_.Below(std::size(kOtherPieces))]);
      } else if (rng_.Chance(9, 10)) {
        absl::StrAppend(&text, kAsciiPieces[rng_.Below(std::size(kAsciiPieces))]);
      } else if (const char any = static_cast<char>(rng_.Below(128)); any != '@') {
        text.push_back(any);
      }
    }
    return text;
  }

  static std::string Replay(const std::string& text) {
    return absl::StrCat(absl::CEscape(text), "\nreplay: bazel test //core/graph/text:text_test ",
                        "--test_env=GRAPHDB_SEED=", Seed());
  }

 private:
  static uint64_t Seed() {
    const char* const text = std::getenv("GRAPHDB_SEED");
    uint64_t seed = 1;
    return text == nullptr || absl::SimpleAtoi(text, &seed) ? seed : 1;
  }

  Random rng_;
};

bool AgreesWithIcu(WordBreaker& breaker, const std::string& text) {
  std::vector<absl::string_view> found;
  std::vector<absl::string_view> expected;
  breaker.Divide(text, [&](absl::string_view word) { found.push_back(word); });
  breaker.DivideByIcu(text, [&](absl::string_view word) { expected.push_back(word); });
  return found == expected;
}

TEST(WordBreakerTest, EveryAsciiCharacterActsAsInIcu) {
  constexpr absl::string_view kNeighbors[] = {"", "a", "1", "_", " ", ".", ",", "a.", ".1", "1'"};
  WordBreaker breaker(/*emoji_are_words=*/true);
  for (int byte = 0; byte < 128; ++byte) {
    if (byte == '@') continue;
    for (const absl::string_view before : kNeighbors) {
      for (const absl::string_view after : kNeighbors) {
        const std::string text =
            absl::StrCat(before, std::string(1, static_cast<char>(byte)), after);
        ASSERT_TRUE(AgreesWithIcu(breaker, text)) << absl::CEscape(text);
      }
    }
  }
}

TEST(WordBreakerTest, RandomTextsHaveTheWordsOfIcu) {
  TrickyTexts texts;
  for (int i = 0; i < 50'000; ++i) {
    WordBreaker breaker(/*emoji_are_words=*/i % 2 == 0);
    const std::string text = texts.Next();
    ASSERT_TRUE(AgreesWithIcu(breaker, text)) << TrickyTexts::Replay(text);
  }
}

TEST(AnalyzerTest, CountsTheTermsThatItGives) {
  TrickyTexts texts;
  for (uint32_t version = 1; version <= kAnalyzerVersion; ++version) {
    for (const AnalyzerInfo& info : Analyzers(version)) {
      Analyzer analyzer(info.name, version);
      for (int i = 0; i < 300; ++i) {
        const std::string text = texts.Next();
        uint32_t terms = 0;
        analyzer.Analyze(text, [&terms](const std::string&, uint32_t) { ++terms; });
        ASSERT_EQ(analyzer.CountTerms(text), terms) << info.name << TrickyTexts::Replay(text);
      }
    }
  }
}

}  // namespace
}  // namespace graphdb::text
