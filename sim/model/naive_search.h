// What full-text and vector searches must return, computed from all elements. It shares no code
// with the product, and knows only texts of lower-case words between spaces.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/check/history.h"

namespace graphdb::sim {

using NaiveScores = std::map<int64_t, double>;  // by id

// The texts of each element, one for each field.
using NaiveTexts = std::map<int64_t, std::vector<std::string>>;

// BM25 of words that follow each other, added up over the fields.
NaiveScores ScorePhrase(const NaiveTexts& texts, const std::vector<std::string>& phrase);
// 1 for each field that has a word with the prefix.
NaiveScores ScorePrefix(const NaiveTexts& texts, const std::string& prefix);

enum class NaiveOperator : uint8_t { kOr, kAnd, kNot };
NaiveScores CombineScores(NaiveScores left, NaiveOperator how, const NaiveScores& right);

double NaiveSimilarity(const std::vector<double>& a, const std::vector<double>& b, bool euclidean);

struct NaiveHit {
  int64_t id = 0;
  double score = 0;
};

// Empty if `found` lists the `count` best of `scores` in their order, apart from ties and rounding.
// Otherwise it says what is wrong, and `clue` gets both lists and the element at fault.
std::string CompareHits(const std::vector<NaiveHit>& found, const NaiveScores& scores, size_t count,
                        Clue* clue);

}  // namespace graphdb::sim
