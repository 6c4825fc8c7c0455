#include "sim/workload/search_question.h"

#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {
namespace {

constexpr const char* kVocabulary[] = {"red", "reed", "green", "blue", "sky"};
constexpr const char* kSubstrings[] = {"ee", "een", "reed", "d gr", "blue sky", "ky"};
constexpr size_t kDimensions = 3;

std::string DrawWord(Random& rng) { return kVocabulary[rng.Below(std::size(kVocabulary))]; }

// All coordinates are exact in decimal and in binary.
std::vector<double> DrawCoordinates(Random& rng) {
  std::vector<double> vector(kDimensions);
  for (double& x : vector) x = static_cast<double>(rng.Between(0, 7)) / 8;
  vector[rng.Chance(1, 6) ? 1 : 0] = 64;
  return vector;
}

std::string ListText(const std::vector<double>& vector) {
  return absl::StrCat("[", absl::StrJoin(vector, ", "), "]");
}

NaiveTexts TextsOf(const SearchedElements& elements) {
  NaiveTexts texts;
  for (const auto& [id, element] : elements) texts[id] = {element.text, element.title};
  return texts;
}

// Spellings of the query for all words that begin like `word`.
std::string PrefixQuery(const std::string& word, uint64_t spelling) {
  const std::string prefix = word.substr(0, 2);
  // The bounds are words themselves, so it matters whether they are included.
  const std::string closed = prefix == "re" ? "[red TO reed]" : "[" + word + " TO " + word + "]";
  const std::string open = prefix == "re"   ? "{green TO sky}"
                           : prefix == "gr" ? "{blue TO red}"
                           : prefix == "bl" ? "[* TO green}"
                                            : "{reed TO sl]";
  const std::string queries[] = {prefix + "*", "/" + prefix + ".+/", prefix + "?*", closed, open};
  return queries[spelling];
}

// Spellings of the query for one word. The last doubles the score, and the one before omits titles.
std::string WordQuery(const std::string& word, uint64_t spelling) {
  // With a further letter, it is two or more edits away from the other words.
  const std::string queries[] = {absl::AsciiStrToUpper(word), word + "x~1",
                                 "+(text:" + word + " title:" + word + ")", "text:(" + word + ")",
                                 word + "^2"};
  return queries[spelling];
}

NaiveScores ScoreWord(NaiveTexts texts, const std::string& word, uint64_t spelling) {
  for (auto& [id, fields] : texts) fields.resize(spelling == 3 ? 1 : 2);
  NaiveScores scores = ScorePhrase(texts, {word});
  // As in Lucene, an edit costs the share of one letter.
  const double similarity = spelling == 1 ? 1 - 1 / static_cast<double>(word.size()) : 1;
  for (auto& [id, score] : scores) score *= spelling == 4 ? 2 : similarity;
  return scores;
}

SearchQuestion DrawFullText(Random& rng) {
  const std::string a = DrawWord(rng);
  const uint64_t second = rng.Below(std::size(kVocabulary));  // a word, or a spelling
  const std::string b = kVocabulary[second];
  const uint64_t form = rng.Below(6);
  const bool signs = a < b;
  const std::string queries[] = {
      a + (signs ? " " : " OR ") + b,   signs ? "+" + a + " +" + b : a + " AND " + b,
      a + (signs ? " -" : " NOT ") + b, "\"" + a + " " + b + "\"",
      PrefixQuery(a, second),           WordQuery(a, second)};
  SearchQuestion question;
  question.index = SearchQuestion::Index::kFullText;
  if (const size_t limit = (a.size() + second) % 6; limit < 3) question.count = 1 + limit;
  const std::string options =
      question.count == SIZE_MAX ? "" : absl::StrCat(", {limit: ", question.count, "}");
  question.clauses = absl::StrCat("CALL db.index.fulltext.<QUERY>('<INDEX>', '", queries[form], "'",
                                  options, ") YIELD <YIELD> AS e, score");
  question.expected = [a, b, second, form](const SearchedElements& elements) {
    const NaiveTexts texts = TextsOf(elements);
    if (form == 3) return ScorePhrase(texts, {a, b});
    if (form == 4) return ScorePrefix(texts, a.substr(0, 2));
    if (form == 5) return ScoreWord(texts, a, second);
    return CombineScores(ScorePhrase(texts, {a}), static_cast<NaiveOperator>(form),
                         ScorePhrase(texts, {b}));
  };
  return question;
}

SearchQuestion DrawNearest(Random& rng, bool euclidean) {
  const std::vector<double> query = DrawCoordinates(rng);
  SearchQuestion question;
  question.index = SearchQuestion::Index::kVector;
  question.count = rng.Chance(2, 3) ? 1 : 1 + rng.Below(8);
  question.clauses = absl::StrCat("CALL db.index.vector.<QUERY>('<INDEX>', ", question.count, ", ",
                                  ListText(query), ") YIELD <YIELD> AS e, score");
  question.expected = [query, euclidean](const SearchedElements& elements) {
    NaiveScores scores;
    for (const auto& [id, element] : elements) {
      if (element.vector.size() != kDimensions) continue;
      scores[id] = NaiveSimilarity(element.vector, query, euclidean);
    }
    return scores;
  };
  return question;
}

SearchQuestion Where(const std::string& condition,
                     std::function<bool(const SearchedElement&)> holds) {
  SearchQuestion question;
  question.clauses = absl::StrCat("MATCH <ALL> WHERE ", condition, " WITH e, 1.0 AS score");
  question.expected = [test = std::move(holds)](const SearchedElements& elements) {
    NaiveScores scores;
    for (const auto& [id, element] : elements) {
      if (test(element)) scores[id] = 1;
    }
    return scores;
  };
  return question;
}

SearchQuestion DrawCondition(Random& rng) {
  const int64_t number = rng.Between(0, 7);
  const std::string part = kSubstrings[rng.Below(std::size(kSubstrings))];
  switch (rng.Below(5)) {
    case 0:
      return Where(absl::StrCat("e.key = ", number),
                   [number](const SearchedElement& e) { return e.key == number; });
    case 1:
      // No index serves the first form, so it scans the label or the type.
      if (number % 2 == 1)
        return Where("id(e) + 0 = id(e)", [](const SearchedElement&) { return true; });
      return Where(absl::StrCat("e.key >= ", number),
                   [number](const SearchedElement& e) { return e.key >= number; });
    case 2:
      return Where(absl::StrCat("point.distance(e.at, point({x: ", number, ", y: 0})) <= 2"),
                   [number](const SearchedElement& e) {
                     return e.x.has_value() && std::abs(*e.x - static_cast<double>(number)) <= 2;
                   });
    default:
      return Where(absl::StrCat("e.text CONTAINS '", part, "'"),
                   [part](const SearchedElement& e) { return absl::StrContains(e.text, part); });
  }
}

}  // namespace

SearchQuestion DrawQuestion(Random& rng, uint64_t kind, bool euclidean) {
  if (kind == 0) return DrawFullText(rng);
  return kind == 1 ? DrawNearest(rng, euclidean) : DrawCondition(rng);
}

std::string DrawText(Random& rng) {
  constexpr size_t kTooLongForTrigrams = 520;
  if (rng.Chance(1, 10)) return "null";
  std::vector<std::string> words(rng.Below(5));
  for (std::string& word : words) word = DrawWord(rng);
  const std::string padding(rng.Chance(1, 4) ? kTooLongForTrigrams : 0, ' ');
  return absl::StrCat("'", absl::StrJoin(words, " "), padding, "'");
}

std::string DrawVector(Random& rng) {
  if (rng.Chance(1, 10)) return rng.Chance(1, 2) ? "null" : "[1, 2]";
  return ListText(DrawCoordinates(rng));
}

}  // namespace graphdb::sim
