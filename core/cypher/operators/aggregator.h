// Aggregator: the running state of count, sum, collect, ... for all groups of an aggregation.
//
// Nulls never reach a value. DISTINCT is the caller's business.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

// The rows of a batch as one aggregating call sees them.
struct AggregatedRows {
  const Picks& groups;
  KeyColumns args;
  absl::Span<const int64_t> weights;  // empty: one each

  int64_t WeightOf(size_t row) const { return weights.empty() ? 1 : weights[row]; }
};

// What it keeps goes on `charge`.
class Aggregator {
 public:
  virtual ~Aggregator() = default;
  // Returns the bytes of the states that it has added.
  virtual size_t Grow(size_t groups) = 0;
  virtual absl::Status Add(const AggregatedRows& rows, MemoryCharge& charge) = 0;
  // Adds the states of `part`, which is of the same call, from its group `first` on to `groups`.
  virtual absl::Status Join(Aggregator& part, size_t first, const Picks& groups,
                            MemoryCharge& charge) = 0;
  virtual absl::StatusOr<Datum> Finish(size_t group) = 0;
};

// Whether its aggregator takes weights.
bool TakesWeights(const Expr& call);
// Whether its aggregator keeps every value.
bool KeepsValues(const Expr& call);
std::unique_ptr<Aggregator> NewAggregator(const Expr& call);
// Combines partial results of count, sum, min, max or avg. Those of avg are a sum and a count.
std::unique_ptr<Aggregator> NewMerger(const Expr& call);

}  // namespace graphdb::cypher
