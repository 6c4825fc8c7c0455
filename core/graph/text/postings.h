// Postings: where the terms of a full-text index occur (docs/formats/keys.md).
//
// A posting is a term key, the id of an element, and the *occurrences*: varints for the number of
// terms in the field, and for the distance of each position from the one before.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/text/term_pattern.h"
#include "core/graph/value.h"

namespace graphdb::text {

// Two for each field: the elements that have a term in it, and the number of those terms.
using Totals = std::vector<int64_t>;

struct Document {
  std::map<std::string, std::string> occurrences;  // by term key
  Totals totals;
};

using TakePosting = absl::FunctionRef<void(absl::string_view key, absl::string_view occurrences)>;

// Gives `take` the postings of an element in the order of their keys, and returns its totals. It
// reads the strings and the lists of strings among the properties that `fields` names.
Totals ForEachPosting(Analyzer& analyzer, const std::vector<std::string>& fields,
                      const graph::PropertyMap& properties, TakePosting take);
Document DocumentOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                    const graph::PropertyMap& properties);
// The same totals, at less cost.
Totals TotalsOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                const graph::PropertyMap& properties);
void AddTotals(const Totals& more, int64_t factor, Totals* sum);

struct Posting {
  absl::string_view key;
  uint64_t id = 0;
  absl::string_view occurrences;
};

// A part of the answer to a search. The totals of all parts add up to those of the graph.
struct Postings {
  void Add(const Posting& posting);
  // Adds its totals, and the postings that `selector` wants.
  void Add(uint64_t id, const Document& document, const TermSelector& selector);
  // kDataLoss if they are malformed.
  absl::Status ForEach(absl::FunctionRef<void(const Posting&)> visit) const;

  std::string packed;
  Totals totals;
};

struct Hit {
  uint64_t id = 0;
  double score = 0;
};

// The better score comes first, and among equal ones the lower id.
inline bool IsBetter(const Hit& a, const Hit& b) {
  return a.score != b.score ? a.score > b.score : a.id < b.id;
}

}  // namespace graphdb::text
