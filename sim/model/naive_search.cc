#include "sim/model/naive_search.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim {
namespace {

constexpr double kScoreTolerance = 1e-11;

std::vector<std::string> WordsOfText(const std::string& text) {
  return absl::StrSplit(text, ' ', absl::SkipEmpty());
}

double TimesIn(const std::vector<std::string>& words, const std::vector<std::string>& phrase) {
  double times = 0;
  for (size_t at = 0; at + phrase.size() <= words.size(); ++at) {
    if (std::equal(phrase.begin(), phrase.end(), words.data() + at)) ++times;
  }
  return times;
}

void ScoreField(const NaiveTexts& texts, size_t field, const std::vector<std::string>& phrase,
                NaiveScores* scores) {
  std::map<int64_t, std::vector<std::string>> documents;
  double length = 0;
  for (const auto& [id, fields] : texts) {
    const std::vector<std::string> words = WordsOfText(fields[field]);
    length += static_cast<double>(words.size());
    if (!words.empty()) documents[id] = words;
  }
  const auto all = static_cast<double>(documents.size());
  double weight = 0;
  for (const std::string& word : phrase) {
    double having = 0;
    for (const auto& [id, words] : documents) having += TimesIn(words, {word}) > 0 ? 1 : 0;
    weight += std::log((all + 1) / (having + 0.5));
  }
  for (const auto& [id, words] : documents) {
    const double times = TimesIn(words, phrase);
    const double damping = 0.3 + 0.9 * static_cast<double>(words.size()) * all / length;
    if (times > 0) (*scores)[id] += weight * times / (times + damping);
  }
}

// "[7 (score 0.5), 3 (score 0.25)]"
std::string HitsText(const std::vector<NaiveHit>& hits) {
  const auto append = [](std::string* out, const NaiveHit& hit) {
    absl::StrAppend(out, hit.id, " (score ", hit.score, ")");
  };
  return absl::StrCat("[", absl::StrJoin(hits, ", ", append), "]");
}

// An element that `longer` lists more often than `shorter` does.
int64_t FirstSurplus(const std::vector<NaiveHit>& longer, const std::vector<NaiveHit>& shorter) {
  std::map<int64_t, int> unmatched;
  for (const NaiveHit& hit : shorter) ++unmatched[hit.id];
  for (const NaiveHit& hit : longer) {
    if (--unmatched[hit.id] < 0) return hit.id;
  }
  return 0;
}

}  // namespace

NaiveScores ScorePhrase(const NaiveTexts& texts, const std::vector<std::string>& phrase) {
  NaiveScores scores;
  for (size_t field = 0; !texts.empty() && field < texts.begin()->second.size(); ++field) {
    ScoreField(texts, field, phrase, &scores);
  }
  return scores;
}

NaiveScores ScorePrefix(const NaiveTexts& texts, const std::string& prefix) {
  NaiveScores scores;
  for (const auto& [id, fields] : texts) {
    for (const std::string& text : fields) {
      if (absl::StrContains(" " + text, " " + prefix)) ++scores[id];
    }
  }
  return scores;
}

NaiveScores CombineScores(NaiveScores left, NaiveOperator how, const NaiveScores& right) {
  if (how != NaiveOperator::kOr) {
    std::erase_if(left, [&](const auto& one) {
      return right.contains(one.first) == (how == NaiveOperator::kNot);
    });
  }
  for (const auto& [id, score] : right) {
    if (how == NaiveOperator::kOr || left.contains(id)) left[id] += score;
  }
  return left;
}

double NaiveSimilarity(const std::vector<double>& a, const std::vector<double>& b, bool euclidean) {
  const auto dot = [](const std::vector<double>& x, const std::vector<double>& y) {
    long double sum = 0;
    for (size_t i = 0; i < x.size(); ++i) sum += static_cast<long double>(x[i]) * y[i];
    return sum;
  };
  if (euclidean) return static_cast<double>(1 / (1 + dot(a, a) + dot(b, b) - 2 * dot(a, b)));
  return static_cast<double>(0.5 + dot(a, b) / std::sqrt(dot(a, a) * dot(b, b)) / 2);
}

std::string CompareHits(const std::vector<NaiveHit>& found, const NaiveScores& scores, size_t count,
                        Clue* clue) {
  std::vector<NaiveHit> best;
  for (const auto& [id, score] : scores) best.push_back({id, score});
  std::stable_sort(best.begin(), best.end(),
                   [](const NaiveHit& a, const NaiveHit& b) { return a.score > b.score; });
  best.resize(std::min(best.size(), count));
  const auto wrong = [&](int64_t id, std::string what) {
    *clue = WithValues(HitsText(best), HitsText(found), {.elements = {static_cast<uint64_t>(id)}});
    return what;
  };
  if (found.size() != best.size()) {
    return wrong(found.size() < best.size() ? FirstSurplus(best, found) : FirstSurplus(found, best),
                 absl::StrCat("found ", found.size(), " elements instead of ", best.size()));
  }
  std::set<int64_t> seen;
  for (size_t i = 0; i < found.size(); ++i) {
    const auto [id, score] = found[i];
    const auto right = scores.find(id);
    if (right == scores.end())
      return wrong(id, absl::StrCat("found element ", id, ", which does not match"));
    if (!seen.insert(id).second) return wrong(id, absl::StrCat("found element ", id, " twice"));
    if (!(std::abs(score - right->second) <= kScoreTolerance)) {
      return wrong(id, absl::StrCat("gave element ", id, " the score ", score, " instead of ",
                                    right->second));
    }
    if (best[i].score - score > kScoreTolerance) {
      return wrong(
          id, absl::StrCat("put element ", id, " at rank ", i + 1, ", but a better one exists"));
    }
  }
  return "";
}

}  // namespace graphdb::sim
