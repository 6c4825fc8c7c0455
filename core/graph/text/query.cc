#include "core/graph/text/query.h"

#include <re2/re2.h>
#include <unicode/utf16.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/text/characters.h"

// NOLINTBEGIN(misc-no-recursion): the depth is limited by kQueryDepthMax.
namespace graphdb::text {
namespace {

using Kind = Clause::Kind;
using Occur = Clause::Occur;
// Unset for a clause that has no terms, such as a stop word.
using MaybeClause = absl::StatusOr<std::optional<Clause>>;

constexpr absl::string_view kEndsWord = "!():^[]\"{}~/";
constexpr absl::string_view kIdeographicSpace = "\u3000";
constexpr double kBoostMax = 1e6;
constexpr double kSlopMax = 1e6;

absl::Status Limit(absl::string_view name, size_t limit) {
  return absl::ResourceExhaustedError(
      absl::StrCat("limit fulltext.", name, " (", limit, ") is exceeded"));
}

// Removes an escape such as \u00e9 from the start of `text`.
std::optional<UChar32> TakeCodeUnit(absl::string_view* text) {
  constexpr size_t kEscapeBytes = 6;
  if (text->size() < kEscapeBytes || !absl::StartsWith(*text, "\\u")) return std::nullopt;
  const absl::string_view digits = text->substr(2, kEscapeBytes - 2);
  UChar32 unit = 0;
  if (!absl::c_all_of(digits, absl::ascii_isxdigit) || !absl::SimpleHexAtoi(digits, &unit))
    return std::nullopt;
  text->remove_prefix(kEscapeBytes);
  return unit;
}

// The same, with two escapes for a pair of surrogates. Half a pair is U+FFFD.
std::optional<UChar32> TakeEscapedCodePoint(absl::string_view* text) {
  const std::optional<UChar32> first = TakeCodeUnit(text);
  if (!first.has_value() || !U16_IS_SURROGATE(*first)) return first;
  absl::string_view rest = *text;
  const UChar32 second = TakeCodeUnit(&rest).value_or(0);
  if (!U16_IS_LEAD(*first) || !U16_IS_TRAIL(second)) return 0xfffd;
  *text = rest;
  return U16_GET_SUPPLEMENTARY(*first, second);
}

// A word without its escapes, divided at its wildcards.
struct Word {
  std::vector<std::string> parts = {""};
  std::string wildcards;  // one between each two parts
};

class Parser {
 public:
  Parser(absl::string_view text, const graph::IndexDefinition& index)
      : text_(text),
        rest_(text),
        index_(index),
        analyzer_(index.analyzer, index.analyzer_version) {}

  absl::StatusOr<Query> Parse() && {
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<Clause> root, ParseGroup(AllFields(), 0));
    if (!rest_.empty()) return Expected("a term");
    if (root.has_value()) query_.root = *std::move(root);
    return std::move(query_);
  }

 private:
  uint32_t AllFields() const { return (1u << index_.properties.size()) - 1; }

  absl::Status Fail(absl::string_view problem) const {
    const size_t at = CharactersOf(text_.substr(0, text_.size() - rest_.size())) + 1;
    return absl::InvalidArgumentError(
        absl::StrCat("cannot parse the full-text query at character ", at, ": ", problem));
  }

  absl::Status Expected(absl::string_view what) const {
    if (rest_.empty()) return Fail(absl::StrCat("expected ", what, ", but the query ends"));
    return Fail(absl::StrCat("expected ", what, ", but found '",
                             rest_.substr(0, DecodeUtf8(rest_).bytes),
                             "'; put a backslash before a special character to search for it"));
  }

  static bool IsSpace(absl::string_view text) {
    return !text.empty() && (absl::ascii_isspace(static_cast<unsigned char>(text[0])) ||
                             absl::StartsWith(text, kIdeographicSpace));
  }
  static bool EndsWord(absl::string_view text) {
    return text.empty() || IsSpace(text) || absl::StrContains(kEndsWord, text[0]);
  }

  void SkipSpace() {
    while (IsSpace(rest_)) rest_.remove_prefix(DecodeUtf8(rest_).bytes);
  }
  bool Take(absl::string_view symbol) {
    SkipSpace();
    return absl::ConsumePrefix(&rest_, symbol);
  }
  bool AtKeyword(absl::string_view word) {
    SkipSpace();
    return absl::StartsWith(rest_, word) && EndsWord(rest_.substr(word.size()));
  }
  bool TakeKeyword(absl::string_view word) { return AtKeyword(word) && Take(word); }
  bool AtConjunction() {
    return AtKeyword("AND") || AtKeyword("OR") || AtKeyword("&&") || AtKeyword("||");
  }
  bool AtWord() const { return !EndsWord(rest_) && rest_[0] != '+' && rest_[0] != '-'; }

  // A sign that stands alone is an ordinary word.
  bool AtLoneSign() const {
    return !rest_.empty() && absl::StrContains("+-!", rest_[0]) && IsSpace(rest_.substr(1));
  }

  Occur TakeOccur() {
    if (TakeKeyword("NOT")) return Occur::kMustNot;
    if (AtLoneSign()) return Occur::kShould;
    if (Take("+")) return Occur::kMust;
    return Take("-") || Take("!") ? Occur::kMustNot : Occur::kShould;
  }

  // As in Lucene, operators have no precedence: AND makes both of its neighbors required.
  MaybeClause ParseGroup(uint32_t fields, size_t depth) {
    if (depth > kQueryDepthMax) return Limit("query_depth_max", kQueryDepthMax);
    Clause group;
    for (bool first = true; first || !(rest_.empty() || rest_[0] == ')'); first = false) {
      SkipSpace();
      const size_t before = rest_.size();
      const bool both = !first && (TakeKeyword("AND") || TakeKeyword("&&"));
      if (!first && !both && !TakeKeyword("OR")) TakeKeyword("||");
      Occur occur = TakeOccur();
      SkipSpace();
      const bool plain = rest_.size() == before && !analyzer_.divides();
      const std::string words = plain ? TakePlainWords() : "";
      GRAPHDB_ASSIGN_OR_RETURN(std::optional<Clause> clause,
                               words.empty() ? ParseClause(fields, depth) : Terms(fields, words));
      if (query_.patterns.size() > kQueryTermsMax) return Limit("query_terms_max", kQueryTermsMax);
      SkipSpace();
      if (both && !group.clauses.empty() && group.clauses.back().occur == Occur::kShould) {
        group.clauses.back().occur = Occur::kMust;
      }
      if (!clause.has_value()) continue;
      if (both && occur == Occur::kShould) occur = Occur::kMust;
      group.clauses.emplace_back(*std::move(clause)).occur = occur;
    }
    if (group.clauses.empty()) return std::nullopt;
    return group;
  }

  // Takes the next words to which no operator applies, and joins them by single spaces. As in
  // Lucene, the analyzer gets them as one text.
  std::string TakePlainWords() {
    std::string words;
    while (!AtConjunction() && !AtKeyword("NOT") && AtWord()) {
      const absl::string_view start = rest_;
      const absl::StatusOr<Word> word = TakeWord();
      if (!word.ok() || !word->wildcards.empty() || AtConjunction() || Take(":") || Take("^") ||
          Take("~")) {
        rest_ = start;
        break;
      }
      absl::StrAppend(&words, words.empty() ? "" : " ", word->parts[0]);
    }
    return words;
  }

  // An unknown field matches nothing.
  absl::StatusOr<uint32_t> TakeField(uint32_t otherwise) {
    SkipSpace();
    const absl::string_view start = rest_;
    GRAPHDB_ASSIGN_OR_RETURN(const Word name, TakeWord());
    if (rest_.size() == start.size() || !Take(":")) {
      rest_ = start;
      return otherwise;
    }
    if (!name.wildcards.empty()) return name.wildcards == "*" ? AllFields() : 0;
    const auto field = absl::c_find(index_.properties, name.parts[0]);
    return field == index_.properties.end() ? 0 : 1u << (field - index_.properties.begin());
  }

  MaybeClause ParseClause(uint32_t outer_fields, size_t depth) {
    GRAPHDB_ASSIGN_OR_RETURN(const uint32_t fields, TakeField(outer_fields));
    boost_ = 1;
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<Clause> clause, ParseOperand(fields, depth));
    GRAPHDB_RETURN_IF_ERROR(TakeBoost());
    if (clause.has_value()) clause->boost = boost_;
    boost_ = 1;
    return clause;
  }

  MaybeClause ParseOperand(uint32_t fields, size_t depth) {
    if (Take("(")) {
      MaybeClause group = ParseGroup(fields, depth + 1);
      return !group.ok() || Take(")") ? std::move(group) : Expected("')'");
    }
    if (Take("\"")) return ParsePhrase(fields);
    if (Take("/")) return ParseRegex(fields);
    if (Take("[")) return ParseRange(fields, /*includes_first=*/true);
    if (Take("{")) return ParseRange(fields, /*includes_first=*/false);
    if (AtLoneSign()) return Terms(fields, std::exchange(rest_, rest_.substr(1)).substr(0, 1));
    if (AtConjunction() || AtKeyword("NOT")) return Fail("expected a term, but found an operator");
    if (!AtWord()) return Expected("a term");
    GRAPHDB_ASSIGN_OR_RETURN(const Word word, TakeWord());
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<double> edits, TakeTilde(kEditsMax));
    if (!word.wildcards.empty()) return Wildcard(fields, word);
    return edits.has_value() ? Fuzzy(fields, word.parts[0], *edits) : Terms(fields, word.parts[0]);
  }

  absl::Status TakeCharacter(std::string* out) {
    const std::optional<UChar32> escaped = TakeEscapedCodePoint(&rest_);
    if (!escaped.has_value()) return TakeLiteral(out);
    AppendCodePoint(*escaped, out);
    return absl::OkStatus();
  }

  absl::Status TakeLiteral(std::string* out) {
    if (absl::ConsumePrefix(&rest_, "\\") && rest_.empty()) return Expected("a character");
    const size_t bytes = DecodeUtf8(rest_).bytes;
    out->append(rest_.data(), bytes);
    rest_.remove_prefix(bytes);
    return absl::OkStatus();
  }

  absl::StatusOr<Word> TakeWord() {
    Word word;
    while (!EndsWord(rest_)) {
      if (rest_[0] != '*' && rest_[0] != '?') {
        GRAPHDB_RETURN_IF_ERROR(TakeCharacter(&word.parts.back()));
        continue;
      }
      word.wildcards.push_back(rest_[0]);
      word.parts.emplace_back();
      rest_.remove_prefix(1);
    }
    return word;
  }

  absl::StatusOr<std::string> TakeQuoted() {
    std::string text;
    while (!absl::ConsumePrefix(&rest_, "\"")) {
      if (rest_.empty()) return Expected("'\"'");
      GRAPHDB_RETURN_IF_ERROR(TakeCharacter(&text));
    }
    return text;
  }

  std::optional<double> TakeNumber() {
    const size_t size = std::min(rest_.find_first_not_of("0123456789."), rest_.size());
    double number = 0;
    if (!absl::SimpleAtod(rest_.substr(0, size), &number)) return std::nullopt;
    rest_.remove_prefix(size);
    return number;
  }

  absl::Status TakeBoost() {
    if (!Take("^")) return absl::OkStatus();
    const std::optional<double> boost = TakeNumber();
    boost_ = std::min(boost.value_or(1), kBoostMax);
    return boost.has_value() ? absl::OkStatus() : Expected("a number");
  }

  // The boost may come before the tilde or after it.
  absl::StatusOr<std::optional<double>> TakeTilde(double otherwise) {
    GRAPHDB_RETURN_IF_ERROR(TakeBoost());
    if (!Take("~")) return std::nullopt;
    return TakeNumber().value_or(otherwise);
  }

  MaybeClause ParsePhrase(uint32_t fields) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string text, TakeQuoted());
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<double> slop, TakeTilde(0));
    Clause phrase = Phrase(fields, WordsOf(fields, text));
    phrase.slop = static_cast<uint32_t>(std::min(slop.value_or(0), kSlopMax));
    if (phrase.words.empty()) return std::nullopt;
    return phrase;
  }

  MaybeClause ParseRegex(uint32_t fields) {
    TermPattern pattern{fields, ""};
    while (!absl::ConsumePrefix(&rest_, "/")) {
      const size_t size = std::min(rest_.find_first_of("\\/"), rest_.size());
      pattern.regex += analyzer_.NormalizeEach(rest_.substr(0, size));
      rest_.remove_prefix(size);
      if (rest_.empty()) return Expected("the '/' that ends a regular expression");
      if (rest_[0] == '/') continue;
      pattern.regex.push_back('\\');
      GRAPHDB_RETURN_IF_ERROR(TakeLiteral(&pattern.regex));
    }
    if (pattern.regex.empty()) return std::nullopt;
    return OfPattern(Kind::kConstant, std::move(pattern));
  }

  // Unset for `*`, which leaves that side open.
  absl::StatusOr<std::optional<std::string>> TakeBound() {
    if (Take("\"")) {
      GRAPHDB_ASSIGN_OR_RETURN(const std::string quoted, TakeQuoted());
      return analyzer_.Normalize(quoted);
    }
    const bool star = absl::StartsWith(rest_, "*");
    std::string text;
    while (!rest_.empty() && !IsSpace(rest_) && rest_[0] != ']' && rest_[0] != '}') {
      GRAPHDB_RETURN_IF_ERROR(TakeCharacter(&text));
    }
    if (text.empty()) return Expected("a bound");
    if (star && text.size() == 1) return std::nullopt;
    return analyzer_.Normalize(text);
  }

  // No term has a zero byte, so appending a one gives the next possible term.
  MaybeClause ParseRange(uint32_t fields, bool includes_first) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> first, TakeBound());
    if (!TakeKeyword("TO")) return Expected("TO");
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> last, TakeBound());
    const bool includes_last = Take("]");
    if (!includes_last && !Take("}")) return Expected("']' or '}'");
    TermPattern pattern{fields, ""};
    if (first.has_value()) pattern.begin = includes_first ? *first : *first + '\1';
    if (last.has_value()) pattern.end = includes_last ? *last + '\1' : *last;
    return OfPattern(Kind::kConstant, std::move(pattern));
  }

  std::vector<Clause::Word> WordsOf(uint32_t fields, absl::string_view text) {
    std::vector<Clause::Word> words;
    analyzer_.Analyze(text, [&](const std::string& term, uint32_t position) {
      words.push_back({term, position});
      query_.patterns.push_back({fields, term, term + '\1'});
    });
    return words;
  }

  static Clause Phrase(uint32_t fields, std::vector<Clause::Word> words) {
    Clause phrase;
    phrase.kind = Kind::kPhrase;
    phrase.fields = fields;
    phrase.words = std::move(words);
    return phrase;
  }

  // A word that the analyzer divides matches each of its terms.
  MaybeClause Terms(uint32_t fields, absl::string_view text) {
    Clause group;
    for (const Clause::Word& word : WordsOf(fields, text)) {
      group.clauses.push_back(Phrase(fields, {word}));
    }
    if (group.clauses.empty()) return std::nullopt;
    return group;
  }

  // A number below 1 is the share of the characters that must stay.
  MaybeClause Fuzzy(uint32_t fields, const std::string& text, double edits) {
    TermPattern pattern{fields, ""};
    pattern.similar_to = analyzer_.Normalize(text);
    if (pattern.similar_to.empty()) return std::nullopt;
    if (edits > 0 && edits < 1) edits = (1 - edits) * static_cast<double>(CharactersOf(text));
    pattern.edits = static_cast<uint32_t>(std::min<double>(edits, kEditsMax));
    return OfPattern(Kind::kFuzzy, std::move(pattern));
  }

  MaybeClause Wildcard(uint32_t fields, const Word& word) {
    const std::string prefix = analyzer_.Normalize(word.parts[0]);
    TermPattern pattern{fields, prefix, prefix + '\xff'};
    const bool is_prefix = word.wildcards == "*" && word.parts[1].empty();
    for (size_t i = 0; i < word.parts.size() && !is_prefix; ++i) {
      pattern.regex += RE2::QuoteMeta(analyzer_.Normalize(word.parts[i]));
      if (i < word.wildcards.size()) pattern.regex += word.wildcards[i] == '*' ? ".*" : ".";
    }
    return OfPattern(Kind::kConstant, std::move(pattern));
  }

  MaybeClause OfPattern(Kind kind, TermPattern pattern) {
    if (++patterns_ > kQueryPatternsMax) return Limit("query_patterns_max", kQueryPatternsMax);
    if (const absl::Status valid = TermTest::Of(pattern).status(); !valid.ok()) {
      return Fail(valid.message());
    }
    Clause clause;
    clause.kind = kind;
    clause.pattern = query_.patterns.size();
    query_.patterns.push_back(std::move(pattern));
    return clause;
  }

  const absl::string_view text_;
  absl::string_view rest_;
  const graph::IndexDefinition& index_;
  Analyzer analyzer_;
  Query query_;
  double boost_ = 1;     // of the clause that is being read
  size_t patterns_ = 0;  // that stand for more than one term
};

}  // namespace

absl::StatusOr<Query> ParseQuery(absl::string_view text, const graph::IndexDefinition& index) {
  if (text.size() > kQueryBytesMax) return Limit("query_bytes_max", kQueryBytesMax);
  if (FirstInvalidUtf8(text).has_value()) {
    return absl::InvalidArgumentError("the full-text query is not valid UTF-8");
  }
  return Parser(text, index).Parse();
}

}  // namespace graphdb::text
// NOLINTEND(misc-no-recursion)
