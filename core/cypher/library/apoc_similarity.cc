// apoc.text: how similar two strings are, by their code points.
#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

constexpr size_t kComparisonsPerItem = 4;

struct Pair {
  std::u32string a;
  std::u32string b;

  size_t longer() const { return std::max(a.size(), b.size()); }
};

absl::StatusOr<Pair> PairOf(EvalContext& context, const Datum* args) {
  GRAPHDB_RETURN_IF_ERROR(
      Reserve(context, (args[0].string().size() + args[1].string().size()) * 2 * sizeof(size_t)));
  return Pair{CodePointsOf(args[0].string()), CodePointsOf(args[1].string())};
}

absl::StatusOr<size_t> EditDistance(EvalContext& context, const Pair& pair) {
  std::vector<size_t> costs(pair.b.size() + 1);
  std::iota(costs.begin(), costs.end(), 0);
  for (const char32_t point : pair.a) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + costs.size() / kComparisonsPerItem));
    size_t diagonal = costs[0]++;
    for (size_t j = 1; j < costs.size(); ++j) {
      const size_t replaced = diagonal + (point == pair.b[j - 1] ? 0 : 1);
      diagonal = std::exchange(costs[j], std::min({replaced, costs[j] + 1, costs[j - 1] + 1}));
    }
  }
  return costs.back();
}

double Share(size_t part, size_t whole) {
  return static_cast<double>(part) / static_cast<double>(whole);
}

Result Levenshtein(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Pair pair, PairOf(context, args));
  GRAPHDB_ASSIGN_OR_RETURN(const size_t edits, EditDistance(context, pair));
  return Count(edits);
}

Result LevenshteinSimilarity(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Pair pair, PairOf(context, args));
  GRAPHDB_ASSIGN_OR_RETURN(const size_t edits, EditDistance(context, pair));
  return Datum::Float(pair.longer() == 0 ? 1 : Share(pair.longer() - edits, pair.longer()));
}

Result FuzzyMatch(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Pair pair, PairOf(context, args));
  GRAPHDB_ASSIGN_OR_RETURN(const size_t edits, EditDistance(context, pair));
  return Datum::Boolean(edits <= (pair.a.size() < 3 ? 0u : pair.a.size() < 5 ? 1u : 2u));
}

Result Hamming(EvalContext&, const Datum* args, size_t) {
  const std::u32string a = CodePointsOf(args[0].string());
  const std::u32string b = CodePointsOf(args[1].string());
  if (a.size() != b.size())
    return InvalidArgument("apoc.text.hammingDistance", "the strings must have the same length");
  return Count(std::inner_product(a.begin(), a.end(), b.begin(), size_t{0}, std::plus<>(),
                                  std::not_equal_to<>()));
}

absl::StatusOr<double> Jaro(EvalContext& context, const Pair& pair) {
  const size_t window = std::max<size_t>(pair.longer() / 2, 1) - 1;
  std::vector<bool> taken(pair.b.size());
  std::u32string matched;
  for (size_t i = 0; i < pair.a.size(); ++i) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + window / kComparisonsPerItem));
    for (size_t j = i - std::min(i, window); j < std::min(i + window + 1, pair.b.size()); ++j) {
      if (taken[j] || pair.a[i] != pair.b[j]) continue;
      taken[j] = true;
      matched += pair.a[i];
      break;
    }
  }
  if (matched.empty()) return 0.0;
  size_t misplaced = 0;
  for (size_t i = 0, j = 0; j < taken.size(); ++j) {
    if (taken[j] && matched[i++] != pair.b[j]) ++misplaced;
  }
  const size_t count = matched.size();
  return (Share(count, pair.a.size()) + Share(count, pair.b.size()) +
          Share(2 * count - misplaced, 2 * count)) /
         3;
}

Result JaroWinkler(EvalContext& context, const Datum* args, size_t) {
  constexpr double kBoostFrom = 0.7;
  constexpr size_t kPrefixMax = 4;
  GRAPHDB_ASSIGN_OR_RETURN(Pair pair, PairOf(context, args));
  if (pair.a == pair.b) return Datum::Float(0);
  if (pair.a.size() > pair.b.size()) std::swap(pair.a, pair.b);
  GRAPHDB_ASSIGN_OR_RETURN(const double jaro, Jaro(context, pair));
  const auto common =
      std::mismatch(pair.a.begin(), pair.a.end(), pair.b.begin(), pair.b.end()).first -
      pair.a.begin();
  const size_t prefix = jaro < kBoostFrom ? 0 : std::min(static_cast<size_t>(common), kPrefixMax);
  return Datum::Float(1 - (jaro + 0.1 * static_cast<double>(prefix) * (1 - jaro)));
}

// The sorted pairs of neighboring characters within words.
absl::StatusOr<std::vector<uint64_t>> BigramsOf(EvalContext& context, const std::string& text) {
  std::vector<uint64_t> bigrams;
  char32_t before = U' ';
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, text, [&](char32_t point) {
    if (before > U' ' && point > U' ') bigrams.push_back(uint64_t{before} << 32 | point);
    before = point;
    return absl::OkStatus();
  }));
  GRAPHDB_RETURN_IF_ERROR(SortCounted(context, bigrams, std::less<>()));
  return bigrams;
}

Result SorensenDice(EvalContext& context, const Datum* args, size_t count) {
  if (count > 2 && args[2].is_null()) return Datum();
  const size_t bytes = args[0].string().size() + args[1].string().size();
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, bytes));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, bytes * 2 * sizeof(uint64_t)));
  const auto normalized = [&](const Datum& text) {
    std::string upper = ToUpperCaseIn(text.string(), count > 2 ? args[2].string() : "en");
    absl::RemoveExtraAsciiWhitespace(&upper);
    return upper;
  };
  const std::string first = normalized(args[0]);
  const std::string second = normalized(args[1]);
  if (first == second) return Datum::Float(1);
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> a, BigramsOf(context, first));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> b, BigramsOf(context, second));
  if (a.empty() && b.empty()) return Datum::Float(0);
  std::vector<uint64_t> common;
  std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(common));
  return Datum::Float(Share(2 * common.size(), a.size() + b.size()));
}

constexpr FunctionSpec kApocSimilarityFunctions[] = {
    Apoc("apoc.text.distance(text1 :: STRING, text2 :: STRING) :: INTEGER",
         "The same as apoc.text.levenshteinDistance().", Levenshtein),
    Apoc("apoc.text.fuzzyMatch(text1 :: STRING, text2 :: STRING) :: BOOLEAN",
         "Whether the strings differ by at most 2 edits, or by fewer if the first is short.",
         FuzzyMatch),
    Apoc("apoc.text.hammingDistance(text1 :: STRING, text2 :: STRING) :: INTEGER",
         "The number of positions at which two strings of one length differ.", Hamming),
    Apoc("apoc.text.jaroWinklerDistance(text1 :: STRING, text2 :: STRING) :: FLOAT",
         "The Jaro-Winkler distance, which is 0 for equal strings and at most 1.", JaroWinkler),
    Apoc("apoc.text.levenshteinDistance(text1 :: STRING, text2 :: STRING) :: INTEGER",
         "The number of edits that turn one string into the other.", Levenshtein),
    Apoc("apoc.text.levenshteinSimilarity(text1 :: STRING, text2 :: STRING) :: FLOAT",
         "1 minus the number of edits for each character of the longer string.",
         LevenshteinSimilarity),
    Apoc("apoc.text.sorensenDiceSimilarity(text1 :: STRING, text2 :: STRING, [languageTag :: "
         "STRING]) :: FLOAT",
         "The share of the pairs of letters that both strings have, in the upper case of the "
         "language.",
         SorensenDice),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocSimilarityFunctions() {
  return library::kApocSimilarityFunctions;
}

}  // namespace graphdb::cypher
