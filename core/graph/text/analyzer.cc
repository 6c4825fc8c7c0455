#include "core/graph/text/analyzer.h"

#include <libstemmer.h>
#include <unicode/ubrk.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/uscript.h>
#include <unicode/utext.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "core/base/hash128.h"
#include "core/base/utf8.h"

#ifndef __clang_analyzer__  // clang-tidy reads the system's headers
static_assert(U_ICU_VERSION_MAJOR_NUM == 72, "another ICU needs a new kAnalyzerVersion");
#endif

namespace graphdb::text {
namespace {

enum class Tokens : uint8_t { kWords, kWordsAndPairs, kLetters, kBetweenSpaces, kWhole };

enum Step : uint8_t { kLower = 1, kStop = 2, kFold = 4, kStem = 8, kElide = 16 };

struct Spec {
  const char* name;  // with kStem, also that of Snowball's stemmer
  Tokens tokens = Tokens::kWords;
  unsigned steps = kLower | kStem;
  const char* description = "Words in lower case, reduced to their stems in this language.";
};

constexpr Spec kSpecs[] = {
    {"arabic"},
    {"armenian"},
    {"basque"},
    {"catalan", Tokens::kWords, kLower | kElide | kStem},
    {"cjk", Tokens::kWordsAndPairs, kLower,
     "Words in lower case, and overlapping pairs of Chinese, Japanese and Korean characters."},
    {"danish"},
    {"dutch"},
    {"english", Tokens::kWords, kLower | kStop | kStem},
    {"finnish"},
    {"french", Tokens::kWords, kLower | kElide | kStem},
    {"german"},
    {"greek"},
    {"hindi"},
    {"hungarian"},
    {"indonesian"},
    {"irish"},
    {"italian", Tokens::kWords, kLower | kElide | kStem},
    {"keyword", Tokens::kWhole, 0, "The whole text is one term."},
    {"lithuanian"},
    {"nepali"},
    {"norwegian"},
    {"portuguese"},
    {"romanian"},
    {"russian"},
    {"serbian"},
    {"simple", Tokens::kLetters, kLower, "Runs of letters in lower case."},
    {"spanish"},
    {"standard", Tokens::kWords, kLower | kStop, "Words in lower case, without stop words."},
    {"standard-folding", Tokens::kWords, kLower | kStop | kFold,
     "Words in lower case, without accents and stop words."},
    {kDefaultAnalyzer, Tokens::kWords, kLower, "Words in lower case. This is the default."},
    {"stop", Tokens::kLetters, kLower | kStop,
     "Runs of letters in lower case, without stop words."},
    {"swedish"},
    {"tamil"},
    {"thai", Tokens::kWords, kLower, "The same as the default, which divides Thai into words."},
    {"turkish"},
    {"unicode_whitespace", Tokens::kBetweenSpaces, 0, "The same as whitespace."},
    {"whitespace", Tokens::kBetweenSpaces, 0, "What lies between white space, unchanged."},
};

// Sorted.
constexpr absl::string_view kStopWords[] = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};

// Letters that Unicode does not decompose.
constexpr std::pair<UChar32, absl::string_view> kFolded[] = {
    {U'ß', "ss"}, {U'æ', "ae"}, {U'ð', "d"}, {U'ø', "o"}, {U'þ', "th"},
    {U'đ', "d"},  {U'ı', "i"},  {U'ł', "l"}, {U'œ', "oe"}};

constexpr size_t kElidedBytesMax = 5;  // as in "dell'"
constexpr size_t kHashDigits = 16;

const Spec* FindSpec(absl::string_view name) {
  const auto* const spec =
      absl::c_find_if(kSpecs, [name](const Spec& one) { return one.name == name; });
  return spec == std::end(kSpecs) ? nullptr : spec;
}

// Removes the first code point of `text`.
UChar32 TakeCodePoint(absl::string_view* text) {
  const CodePoint first = DecodeUtf8(*text);
  text->remove_prefix(std::max<size_t>(first.bytes, 1));
  return first.bytes == 0 ? 0xfffd : static_cast<UChar32>(first.value);
}

void AppendCodePoint(UChar32 code_point, std::string* out) {
  std::array<uint8_t, U8_MAX_LENGTH> bytes{};
  size_t size = 0;
  U8_APPEND_UNSAFE(bytes, size, code_point == 0 ? 1 : code_point);
  out->append(bytes.begin(), bytes.begin() + static_cast<ptrdiff_t>(size));
}

void AppendFolded(UChar32 code_point, std::string* out) {
  UErrorCode status = U_ZERO_ERROR;
  std::array<UChar, 32> parts{};
  const int32_t size = unorm2_getDecomposition(unorm2_getNFKDInstance(&status), code_point,
                                               parts.data(), parts.size(), &status);
  std::u32string pieces(1, static_cast<char32_t>(code_point));
  const auto is_surrogate = [](UChar part) { return U_IS_SURROGATE(part); };
  if (size > 0 && absl::c_none_of(parts, is_surrogate))
    pieces.assign(parts.data(), parts.data() + size);
  for (const char32_t piece : pieces) {
    const UChar32 lower = u_tolower(static_cast<UChar32>(piece));
    if (ublock_getCode(lower) == UBLOCK_COMBINING_DIACRITICAL_MARKS) continue;
    const auto* const folded =
        absl::c_find_if(kFolded, [lower](const auto& one) { return one.first == lower; });
    folded == std::end(kFolded) ? AppendCodePoint(lower, out)
                                : absl::StrAppend(out, folded->second);
  }
}

// How a run of such characters becomes tokens.
enum class Run : uint8_t { kNone, kWhole, kWords, kSingles, kPairs };

// ICU would join the parts of an e-mail address, and divide Chinese and Japanese by a dictionary.
// Its choice depends on the context, so a query would often be divided differently from the text.
Run RunOf(UChar32 code_point, Tokens tokens) {
  constexpr UChar32 kFirstOfEastAsia = 0x1100;
  constexpr UChar32 kProlongedSoundMark = 0x30fc;
  if (tokens == Tokens::kWhole) return Run::kWhole;
  if (tokens == Tokens::kLetters) return u_isalpha(code_point) ? Run::kWhole : Run::kNone;
  if (tokens == Tokens::kBetweenSpaces)
    return u_isUWhiteSpace(code_point) ? Run::kNone : Run::kWhole;
  if (code_point < kFirstOfEastAsia) return code_point == '@' ? Run::kNone : Run::kWords;
  UErrorCode status = U_ZERO_ERROR;
  const UScriptCode script = uscript_getScript(code_point, &status);
  const bool singles = script == USCRIPT_HAN || script == USCRIPT_HIRAGANA;
  const bool whole =
      script == USCRIPT_KATAKANA || script == USCRIPT_HANGUL || code_point == kProlongedSoundMark;
  if (!singles && !whole) return Run::kWords;
  if (tokens == Tokens::kWordsAndPairs) return Run::kPairs;
  return singles ? Run::kSingles : Run::kWhole;
}

UBreakIterator* OpenWordBreaks() {
  UErrorCode status = U_ZERO_ERROR;
  UBreakIterator* const breaks = ubrk_open(UBRK_WORD, "", nullptr, 0, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  return breaks;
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
  using TakeToken = absl::FunctionRef<void(absl::string_view)>;

  explicit Tools(const Spec& spec)
      : spec_(spec),
        breaks_(spec.tokens <= Tokens::kWordsAndPairs ? OpenWordBreaks() : nullptr),
        stemmer_(Has(kStem) ? sb_stemmer_new(spec.name, "UTF_8") : nullptr, sb_stemmer_delete) {
    GRAPHDB_CHECK(!Has(kStem) || stemmer_ != nullptr) << spec.name;
  }

  void Divide(absl::string_view text, TakeToken take) {
    while (!text.empty()) {
      absl::string_view rest = text;
      const Run run = RunOf(TakeCodePoint(&rest), spec_.tokens);
      for (absl::string_view next = rest;
           !next.empty() && RunOf(TakeCodePoint(&next), spec_.tokens) == run;) {
        rest = next;
      }
      const absl::string_view part = text.substr(0, text.size() - rest.size());
      if (run == Run::kWhole) take(part);
      if (run == Run::kWords) DivideWords(part, take);
      if (run >= Run::kSingles) DivideCharacters(part, run == Run::kPairs, take);
      text = rest;
    }
  }

  void Normalize(absl::string_view token, std::string* term) const {
    term->clear();
    while (!token.empty()) {
      const UChar32 code_point = TakeCodePoint(&token);
      if (code_point > 0 && code_point < 0x80) {
        const auto ascii = static_cast<unsigned char>(code_point);
        term->push_back(Has(kLower) ? absl::ascii_tolower(ascii) : static_cast<char>(ascii));
      } else if (Has(kFold)) {
        AppendFolded(code_point, term);
      } else {
        AppendCodePoint(Has(kLower) ? u_tolower(code_point) : code_point, term);
      }
    }
  }

  // Leaves `term` empty for a stop word.
  void MakeTerm(absl::string_view token, std::string* term) const {
    Normalize(token, term);
    if (Has(kStop) && absl::c_binary_search(kStopWords, absl::string_view(*term))) term->clear();
    if (Has(kStem) && !term->empty() && term->size() <= kTermBytesMax) Stem(term);
    Shorten(term);
  }

 private:
  bool Has(Step step) const { return (spec_.steps & step) != 0; }

  void DivideWords(absl::string_view text, TakeToken take) {
    UErrorCode status = U_ZERO_ERROR;
    UText source = UTEXT_INITIALIZER;
    utext_openUTF8(&source, text.data(), static_cast<int64_t>(text.size()), &status);
    UBreakIterator* const breaks = breaks_.getAlias();
    ubrk_setUText(breaks, &source, &status);
    GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
    for (int32_t begin = 0, end = 0; (end = ubrk_next(breaks)) != UBRK_DONE; begin = end) {
      if (ubrk_getRuleStatus(breaks) < UBRK_WORD_NONE_LIMIT) continue;
      take(text.substr(static_cast<size_t>(begin), static_cast<size_t>(end - begin)));
    }
    utext_close(&source);
  }

  static void DivideCharacters(absl::string_view text, bool pairs, TakeToken take) {
    for (absl::string_view end; !text.empty(); TakeCodePoint(&text)) {
      end = text;
      TakeCodePoint(&end);
      if (pairs && !end.empty()) TakeCodePoint(&end);
      take(text.substr(0, text.size() - end.size()));
      if (end.empty()) break;
    }
  }

  void Stem(std::string* term) const {
    absl::StrReplaceAll({{"\u2019", "'"}}, term);
    const size_t apostrophe = term->find('\'');
    if (Has(kElide) && apostrophe <= kElidedBytesMax) term->erase(0, apostrophe + 1);
    const sb_symbol* const stem =
        sb_stemmer_stem(stemmer_.get(), reinterpret_cast<const sb_symbol*>(term->data()),
                        static_cast<int>(term->size()));
    GRAPHDB_CHECK(stem != nullptr) << "out of memory";
    const absl::string_view result(reinterpret_cast<const char*>(stem),
                                   static_cast<size_t>(sb_stemmer_length(stemmer_.get())));
    if (!result.empty() && !FirstInvalidUtf8(result).has_value()) *term = std::string(result);
  }

  const Spec& spec_;
  icu::LocalUBreakIteratorPointer breaks_;
  std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer_;
};

std::vector<AnalyzerInfo> Analyzers() {
  std::vector<AnalyzerInfo> all;
  for (const Spec& spec : kSpecs) {
    all.push_back({spec.name, spec.description, {}});
    if ((spec.steps & kStop) == 0) continue;
    all.back().stop_words.assign(std::begin(kStopWords), std::end(kStopWords));
  }
  return all;
}

bool IsAnalyzer(absl::string_view name) { return FindSpec(name) != nullptr; }

Analyzer::Analyzer(absl::string_view name) {
  const Spec* const spec = FindSpec(name);
  GRAPHDB_CHECK(spec != nullptr) << name;
  tools_ = std::make_unique<Tools>(*spec);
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

std::string Analyzer::Normalize(absl::string_view text) const {
  std::string term;
  tools_->Normalize(text, &term);
  return term;
}

}  // namespace graphdb::text
