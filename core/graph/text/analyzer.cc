#include "core/graph/text/analyzer.h"

#include <libstemmer.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/base/hash128.h"
#include "core/base/utf8.h"
#include "core/graph/text/affixes.h"
#include "core/graph/text/characters.h"
#include "core/graph/text/recipes.h"
#include "core/graph/text/tokenizer.h"

namespace graphdb::text {
namespace {

using Replacements = std::vector<std::pair<absl::string_view, absl::string_view>>;

// Sorted.
constexpr absl::string_view kStopWords[] = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};

constexpr size_t kHashDigits = 16;
constexpr UChar32 kEmojiStyle = 0xfe0f;  // keyboards differ in whether they add it

Replacements ReplacementsOf(absl::string_view rules) {
  Replacements all;
  for (const absl::string_view rule : absl::StrSplit(rules, ' ', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> sides = absl::StrSplit(rule, '>');
    all.push_back(sides);
  }
  return all;
}

void Replace(const Replacements& replacements, std::string* text) {
  if (!replacements.empty()) absl::StrReplaceAll(replacements, text);
}

// As in Irish "nAthair" and "tUisce".
absl::string_view WithoutMutation(absl::string_view token) {
  if (token.size() < 2 || (token[0] != 'n' && token[0] != 't')) return token;
  absl::string_view rest = token.substr(1);
  const auto second = static_cast<char32_t>(TakeCodePoint(&rest));
  return absl::c_linear_search(std::u32string_view(U"AEIOUÁÉÍÓÚ"), second) ? token.substr(1)
                                                                           : token;
}

void Shorten(std::string* term) {
  if (term->size() <= kTermBytesMax) return;
  const std::string hash = KeyedHash128(Hash128(), *term).ToHex();
  size_t kept = kTermBytesMax - kHashDigits;
  while (U8_IS_TRAIL((*term)[kept])) --kept;
  term->resize(kept);
  term->append(hash, 0, kHashDigits);
}

}  // namespace

class Analyzer::Tools {
 public:
  using enum Recipe::Step;

  Tools(const Recipe& recipe, uint32_t version)
      : recipe_(recipe),
        version_(version),
        letters_(ReplacementsOf(recipe.letters)),
        stem_letters_(ReplacementsOf(recipe.stem_letters)),
        only_lowers_(recipe.steps == kLower && letters_.empty() && stem_letters_.empty()),
        affixes_(Has(kAffixes) ? AffixesOf(recipe.name) : absl::Span<const Affixes>()),
        tokenizer_(recipe.tokens, version),
        stemmer_(nullptr, sb_stemmer_delete) {
    if (!Has(kStem)) return;
    stemmer_.reset(
        sb_stemmer_new(recipe.stemmer != nullptr ? recipe.stemmer : recipe.name, "UTF_8"));
    GRAPHDB_CHECK(stemmer_ != nullptr) << recipe.name;
  }

  bool divides() const { return recipe_.tokens != Tokens::kWhole; }

  void Divide(absl::string_view text, Tokenizer::Take take) {
    if (Has(kWidth)) return tokenizer_.Divide(WithUsualWidth(text), take);
    if (Has(kNonJoiner))
      return tokenizer_.Divide(absl::StrReplaceAll(text, {{"\u200c", " "}}), take);
    tokenizer_.Divide(text, take);
  }

  // Leaves `term` empty for a stop word.
  void MakeTerm(absl::string_view token, std::string* term) const {
    if (MakeWord(token, term)) Reduce(term);
  }

  // Whether MakeTerm would give a term. It overwrites `scratch`.
  bool HasTerm(absl::string_view token, std::string* scratch) const {
    if (only_lowers_ && IsAscii(token.front())) return true;
    if (MakeWord(token, scratch) && !stem_letters_.empty()) Reduce(scratch);
    return !scratch->empty();
  }

  std::string Normalize(absl::string_view text) const {
    std::string term;
    Spell(Has(kWidth) ? WithUsualWidth(text) : std::string(text), &term);
    std::string cut = term;
    CutAtApostrophe(&cut);
    return WithLettersOfStems(cut.empty() ? term : cut);
  }

 private:
  bool Has(Recipe::Step step) const { return (recipe_.steps & step) != 0; }

  // Returns false if `term` is final, because it is empty or too long for a word.
  bool MakeWord(absl::string_view token, std::string* term) const {
    Spell(Has(kMutation) ? WithoutMutation(token) : token, term);
    if (term->size() > kTermBytesMax) {
      Shorten(term);
      return false;
    }
    CutAtApostrophe(term);
    if (Has(kPossessive)) CutPossessive(term);
    if (Has(kStop) && absl::c_binary_search(kStopWords, absl::string_view(*term))) term->clear();
    return !term->empty();
  }

  void Reduce(std::string* word) const {
    RemoveAffixes(affixes_, word);
    // Porter's algorithm would make "us" a "u".
    if (Has(kStem) && (!Has(kPossessive) || word->size() > 2)) Stem(word);
    GRAPHDB_CHECK_SIM(!word->empty()) << "HasTerm requires that a stem is never empty";
    Replace(stem_letters_, word);
    Shorten(word);
  }

  void Spell(absl::string_view token, std::string* term) const {
    term->clear();
    bool ascii = true;
    while (!token.empty()) {
      UChar32 one = TakeCodePoint(&token);
      if (one == 'I' && Has(kDotlessI)) one = U'ı';
      if (one > 0 && one < 0x80) {
        const auto byte = static_cast<unsigned char>(one);
        term->push_back(Has(kLower) ? absl::ascii_tolower(byte) : static_cast<char>(byte));
        continue;
      }
      ascii = false;
      if (one == kEmojiStyle && version_ > 1 && Has(kLower)) continue;
      if (Has(kDigits) && u_isdigit(one)) one = '0' + u_charDigitValue(one);
      // Version 1 folds a capital by its own decomposition.
      const bool lowers = Has(kLower) && (version_ > 1 || !Has(kFold));
      AppendCodePoint(lowers ? u_tolower(one) : one, term);
    }
    Replace(letters_, term);
    if (Has(kFold) && !ascii) *term = Folded(*term);
  }

  std::string Folded(absl::string_view word) const {
    std::string folded;
    while (!word.empty()) {
      if (!recipe_.unfolded.empty() && absl::ConsumePrefix(&word, recipe_.unfolded)) {
        absl::StrAppend(&folded, recipe_.unfolded);
      } else {
        AppendFolded(TakeCodePoint(&word), &folded);
      }
    }
    return folded;
  }

  void CutAtApostrophe(std::string* term) const {
    if (!Has(kStem) && !Has(kAffixes)) return;
    if (AsciiPrefixBytes(*term) < term->size()) absl::StrReplaceAll({{"\u2019", "'"}}, term);
    const size_t apostrophe = term->find('\'');
    if (apostrophe == std::string::npos) return;
    if (Has(kApostrophe)) {
      term->resize(apostrophe);
    } else if (recipe_.elided_bytes_max != 0 && apostrophe <= recipe_.elided_bytes_max) {
      term->erase(0, apostrophe + 1);
    }
  }

  static void CutPossessive(std::string* term) {
    if (absl::EndsWith(*term, "'s")) term->resize(term->size() - 2);
    if (absl::EndsWith(*term, ".")) std::erase(*term, '.');
  }

  void Stem(std::string* term) const {
    const sb_symbol* const stem =
        sb_stemmer_stem(stemmer_.get(), reinterpret_cast<const sb_symbol*>(term->data()),
                        static_cast<int>(term->size()));
    GRAPHDB_CHECK(stem != nullptr) << "out of memory";
    const absl::string_view result(reinterpret_cast<const char*>(stem),
                                   static_cast<size_t>(sb_stemmer_length(stemmer_.get())));
    if (!result.empty() && !FirstInvalidUtf8(result).has_value()) *term = std::string(result);
  }

  // Some Snowball stemmers replace letters throughout a word. Deep between digits, a letter is no
  // part of an affix, so its stem shows the replacement.
  std::string WithLettersOfStems(absl::string_view text) const {
    constexpr absl::string_view kAround = "0a0";
    std::string out;
    while (!text.empty()) {
      std::string letter;
      AppendCodePoint(TakeCodePoint(&text), &letter);
      std::string word = absl::StrCat(kAround, letter, kAround);
      if (Has(kStem) && letter.size() > 1) Stem(&word);
      absl::string_view stem = word;
      const bool intact =
          absl::ConsumePrefix(&stem, kAround) && absl::ConsumeSuffix(&stem, kAround);
      absl::StrAppend(&out, intact ? stem : absl::string_view(letter));
    }
    Replace(stem_letters_, &out);
    return out;
  }

  const Recipe& recipe_;
  const uint32_t version_;
  const Replacements letters_;
  const Replacements stem_letters_;
  const bool only_lowers_;
  const absl::Span<const Affixes> affixes_;
  Tokenizer tokenizer_;
  std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer_;
};

std::vector<AnalyzerInfo> Analyzers(uint32_t version) {
  std::vector<AnalyzerInfo> all;
  for (const Recipe* const recipe : RecipesOf(version)) {
    all.push_back({recipe->name, recipe->description, {}});
    if ((recipe->steps & Recipe::kStop) == 0) continue;
    all.back().stop_words.assign(std::begin(kStopWords), std::end(kStopWords));
  }
  return all;
}

bool IsAnalyzer(absl::string_view name, uint32_t version) {
  return FindRecipe(name, version) != nullptr;
}

uint32_t VersionWithAnalyzer(absl::string_view name, uint32_t version) {
  while (version < kAnalyzerVersion && !IsAnalyzer(name, version)) ++version;
  return version;
}

Analyzer::Analyzer(absl::string_view name, uint32_t version) {
  const Recipe* const recipe = FindRecipe(name, version);
  GRAPHDB_CHECK(recipe != nullptr) << name;
  tools_ = std::make_unique<Tools>(*recipe, version);
}

Analyzer::~Analyzer() = default;

uint32_t Analyzer::Analyze(absl::string_view text, Take take) {
  uint32_t position = 0;
  std::string term;
  tools_->Divide(text, [&](absl::string_view token) {
    tools_->MakeTerm(token, &term);
    if (!term.empty()) take(term, position);
    ++position;
  });
  return position;
}

uint32_t Analyzer::CountTerms(absl::string_view text) {
  uint32_t terms = 0;
  std::string scratch;
  tools_->Divide(text, [&](absl::string_view token) {
    if (tools_->HasTerm(token, &scratch)) ++terms;
  });
  return terms;
}

bool Analyzer::divides() const { return tools_->divides(); }

std::string Analyzer::Normalize(absl::string_view text) const { return tools_->Normalize(text); }

std::string Analyzer::NormalizeEach(absl::string_view text) const {
  std::string all;
  while (!text.empty()) {
    const absl::string_view before = text;
    TakeCodePoint(&text);
    all += tools_->Normalize(before.substr(0, before.size() - text.size()));
  }
  return all;
}

}  // namespace graphdb::text
