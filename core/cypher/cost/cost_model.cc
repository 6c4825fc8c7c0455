#include "core/cypher/cost/cost_model.h"

#include <cmath>
#include <utility>

#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kSmallPatternNodes{"plan-nodes", 24};
constexpr uint64_t kLengthsEstimated = 6;

}  // namespace

Step PartialOrder::Unchanged(Step::Kind kind, size_t index) const {
  Step step;
  step.kind = kind;
  step.index = index;
  step.made = step.rows = rows;
  step.flow = step.cost = flow();
  return step;
}

bool IsSmall(const Pattern& pattern) {
  return pattern.nodes.size() <= kSmallPatternNodes() &&
         pattern.hops.size() <= 2 * kSmallPatternNodes();
}

// A scan of all nodes would test the conditions on parts of the graph that the pattern excludes,
// where a property of the same name may have another type.
std::vector<bool> ScansToAvoid(const Pattern& pattern, const std::set<int>& bound) {
  std::vector<bool> avoided(pattern.nodes.size());
  if (std::none_of(pattern.conjuncts.begin(), pattern.conjuncts.end(),
                   [](const Conjunct& conjunct) { return MayFail(*conjunct.expr); })) {
    return avoided;
  }
  const auto spread = [&](const PatternHop& hop) {
    for (const auto& [from, to] : {std::pair(hop.left, hop.right), {hop.right, hop.left}}) {
      const PatternNode& node = pattern.nodes[from];
      const bool restricted =
          !node.labels.empty() || avoided[from] || bound.contains(node.slot) || !node.ids.empty();
      if (restricted && pattern.nodes[to].labels.empty()) avoided[to] = true;
    }
  };
  std::for_each(pattern.hops.begin(), pattern.hops.end(), spread);
  std::for_each(pattern.hops.rbegin(), pattern.hops.rend(), spread);
  return avoided;
}

double PathsOf(const RelationshipPattern& relationship, double first_degree, double degree) {
  const uint64_t last = std::min(relationship.max.value_or(kLengthsEstimated), kLengthsEstimated);
  double paths = 0;
  for (uint64_t length = std::min(relationship.min.value_or(1), last); length <= last; ++length) {
    paths += length == 0 ? 1 : first_degree * std::pow(degree, static_cast<double>(length - 1));
  }
  return std::min(paths, kRowsMax);
}

}  // namespace graphdb::cypher
