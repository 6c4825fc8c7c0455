// Rank: evaluates a full-text query on its postings, and scores the matches with BM25.
//
// Invariant: the result does not depend on how the postings are ordered or divided into parts.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "core/graph/text/postings.h"
#include "core/graph/text/query.h"

namespace graphdb::text {

// fulltext.steps_max: about one for each posting or position that a clause of the query visits.
inline constexpr uint64_t kRankingStepsMax = 200'000'000;

// Is told of steps that have been taken. An error ends the ranking.
using CountSteps = std::function<absl::Status(uint64_t steps)>;

// `parts` have all postings of the query's patterns. Returns the matches, the best one first.
// kResourceExhausted names the limit.
absl::StatusOr<std::vector<Hit>> Rank(const Query& query, const std::vector<Postings>& parts,
                                      uint64_t steps_max = kRankingStepsMax,
                                      const CountSteps& count = nullptr);

// For each term key, the elements of the whole graph that have it.
using TermCounts = std::map<absl::string_view, uint64_t>;

// The first `best` matches of Rank among some elements. `part` has all their postings, and the
// totals of the whole graph.
absl::StatusOr<std::vector<Hit>> RankPart(const Query& query, const Postings& part,
                                          const TermCounts& counts, size_t best,
                                          uint64_t steps_max);

}  // namespace graphdb::text
