// BestOfLists: the best matches of a query of single terms, found without visiting most postings of
// its common terms. The algorithm is MaxScore with block maxima (docs/internals/search.md).
//
// Block-max WAND sorts its cursors for each candidate, which costs more as a query gets longer.
//
// Invariant: the matches and their scores are exactly those of RankPart (rule X9).
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/graph/text/packed_list.h"
#include "core/graph/text/query.h"

namespace graphdb::text {

// Whether it has no phrase and no pattern. It may have operators, fields and boosts.
bool HasOnlySingleTerms(const Clause& clause);

struct CountedList {
  PackedList::Ref list;
  uint64_t elements = 0;  // of the whole graph that have the term
};
using CountedLists = std::map<absl::string_view, CountedList>;  // by term key

// Requires HasOnlySingleTerms. `totals` are those of the whole graph. The result is unset if it
// takes more steps than `steps_max`, or if the counts contradict the totals.
std::optional<std::vector<Hit>> BestOfLists(const Query& query, const CountedLists& lists,
                                            Totals totals, size_t best, uint64_t steps_max);

}  // namespace graphdb::text
