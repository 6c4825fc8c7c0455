// Rank: evaluates a full-text query on its postings, and scores the matches with BM25.
//
// Invariant: the result does not depend on how the postings are ordered or divided into parts.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/graph/text/postings.h"
#include "core/graph/text/query.h"

namespace graphdb::text {

// fulltext.steps_max: about one for each posting or position that a clause of the query visits.
inline constexpr uint64_t kRankingStepsMax = 200'000'000;

struct Hit {
  uint64_t id = 0;
  double score = 0;
};

// The better score comes first, and among equal ones the lower id.
inline bool IsBetter(const Hit& a, const Hit& b) {
  return a.score != b.score ? a.score > b.score : a.id < b.id;
}

// Is told of steps that have been taken. An error ends the ranking.
using CountSteps = std::function<absl::Status(uint64_t steps)>;

// `parts` have all postings of the query's patterns. Returns the matches, the best one first.
// kResourceExhausted names the limit.
absl::StatusOr<std::vector<Hit>> Rank(const Query& query, const std::vector<Postings>& parts,
                                      uint64_t steps_max = kRankingStepsMax,
                                      const CountSteps& count = nullptr);

}  // namespace graphdb::text
