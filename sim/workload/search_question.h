// The searches of the workload `search`, each with what it must find among given elements.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "sim/model/naive_search.h"

namespace graphdb::sim {

// A node or a relationship, as a read by id shows it.
struct SearchedElement {
  std::string text;
  std::string title;
  std::vector<double> vector;
  std::optional<int64_t> key;
  std::optional<double> x;  // of the point `at`
  // The properties that constraints are about.
  bool has_needed = false;
  bool typed_is_integer = true;
  std::optional<int64_t> serial;
};
using SearchedElements = std::map<int64_t, SearchedElement>;  // by id

struct SearchQuestion {
  enum class Index : uint8_t { kAny, kFullText, kVector };

  // Clauses that bind `e` and `score`. <ALL> stands for the pattern of all elements, <QUERY> for
  // the end of a procedure's name, <YIELD> for its column, and <INDEX> for the name of the index.
  std::string clauses;
  Index index = Index::kAny;
  size_t count = SIZE_MAX;
  std::function<NaiveScores(const SearchedElements&)> expected;
};

// `kind` is 0 for a full-text search, 1 for a vector search and 2 for a condition.
SearchQuestion DrawQuestion(Random& rng, uint64_t kind, bool euclidean);

// These give literals. A few of the vectors are too close to be told apart by their codes.
std::string DrawText(Random& rng);
std::string DrawVector(Random& rng);

}  // namespace graphdb::sim
