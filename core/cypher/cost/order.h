// The join order of a pattern: where it starts, and the order and direction of its hops.
//
// Plain data and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "core/cypher/cost/access.h"
#include "core/cypher/cost/pattern.h"

namespace graphdb::cypher {

struct Step {
  enum class Kind : uint8_t { kStart, kSeek, kHop, kEndpoints, kStuck };
  Kind kind = Kind::kStuck;
  size_t index = 0;  // of the node, or of the hop, whose relationship kSeek finds
  bool from_left = true;
  Access access;
  // In a plan for an image: a later hop to the same node, and whether equal rows are combined.
  enum class Combine : uint8_t { kNo, kNeighbors, kByHash };
  std::optional<size_t> meets;
  Combine combine = Combine::kNo;
  double flow = 0;  // the rows that it passes on, each of which may stand for several
  double made = 0;  // rows before the conditions are tested
  double rows = 0;  // and after
  double cost = 0;
};

// The steps that bind all nodes and hops, given `rows` input rows in which `bound` are bound. It
// ends with kStuck if the properties of hops depend on each other.
// `budget` counts down the steps that a statement may compare. The order is greedy once that is
// used up, and without `optimize`.
std::vector<Step> ChooseOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                              const Statistics& statistics, bool optimize, size_t* budget);

}  // namespace graphdb::cypher
