// The index ranges that a search asks for, given one input row.
//
// One thread at a time.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/lookup_map.h"
#include "core/cypher/operators/nodes.h"
#include "core/graph/index_key.h"

namespace graphdb::cypher {

struct SearchTerms {
  std::vector<graph::IndexRange> ranges;  // sorted and disjoint
  std::vector<graph::ExactValue> values;  // the same, if every property has an equality
  LookupMap<std::string, bool> items;     // the group keys of the list's values
  std::string substring;
};

inline bool AsksForValues(const SearchNode& plan) {
  return !plan.properties.empty() && plan.equal.size() == plan.properties.size();
}

// It may need a fetch, as Evaluate does.
absl::StatusOr<SearchTerms> TermsOf(const SearchNode& plan, Datum* row, EvalContext& context);

}  // namespace graphdb::cypher
