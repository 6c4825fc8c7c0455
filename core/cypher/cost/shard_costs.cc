// The costs of a join order on the shards: the elements that it reads and the rows that it makes.
//
// The shards count only labels and types, so any node may be a hub. A hop is therefore charged for
// that risk if it reads a node's whole list in order to reach one node that has a key.
#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/cost/cost_model.h"

namespace graphdb::cypher {
namespace {

constexpr double kSkew = 4;  // paths pass through nodes of more than average degree
constexpr double kHubCost = 100;
constexpr double kRareRelationshipsMax = 2'000;  // what the short list of one shard holds
// A scan of a type reads all relationships the first time, so it must save reading many nodes.
constexpr Threshold kNodesWorthTypeScan{"type-scan-nodes", 256};
constexpr double kRelationshipsPerSavedNode = 1'000;

// What does not depend on the order.
struct Estimates {
  struct Node {
    std::string label;     // the rarest
    double count = 1;      // of that label
    double share = 1;      // of those nodes, that pass the other conditions
    bool has_key = false;  // whose value is known before the pattern
    std::vector<size_t> hops;
  };
  std::vector<Node> nodes;
  std::vector<bool> avoids_scan;      // of each node
  std::vector<double> relationships;  // of each hop
};

Estimates Estimate(const Pattern& pattern, const std::set<int>& bound,
                   const Statistics& statistics) {
  Estimates estimates;
  const auto are_given = [&bound](const std::set<int>& slots) {
    return std::ranges::includes(bound, slots);
  };
  for (const PatternNode& node : pattern.nodes) {
    Estimates::Node& estimate = estimates.nodes.emplace_back();
    estimate.label = RarestLabel(node, statistics);
    estimate.count = statistics.Nodes(estimate.label);
    for (const NodeTest& test : node.tests) estimate.share *= GuessedShare(&test, estimate.count);
    for (const NodeTest& test : node.ids) estimate.share *= ItemsOf(test) / estimate.count;
    estimate.share = std::clamp(estimate.share, 1 / estimate.count, 1.0);
    estimate.has_key = !pattern.hops.empty() &&
                       FindsOne(BestAccess(node, estimate.label, 1, are_given, statistics, true));
  }
  for (const PatternHop& hop : pattern.hops) {
    for (const size_t end : {hop.left, hop.right})
      estimates.nodes[end].hops.push_back(estimates.relationships.size());
    const double ways = hop.relationship->direction == PatternDirection::kBoth ? 2 : 1;
    estimates.relationships.push_back(ways * statistics.Relationships(hop.relationship->types));
  }
  estimates.avoids_scan = ScansToAvoid(pattern, bound);
  return estimates;
}

bool IsLong(const PatternHop& hop) { return hop.relationship->max.value_or(0) > 1; }

class ShardCosts final : public CostModel {
 public:
  ShardCosts(const Pattern& pattern, const std::set<int>& bound, const Statistics& statistics,
             bool optimize)
      : pattern_(pattern),
        estimates_(Estimate(pattern, bound, statistics)),
        statistics_(statistics),
        optimize_(optimize) {}

  std::optional<Step> Start(const PartialOrder& order, size_t node, bool beside) const override {
    if (beside && !optimize_) return std::nullopt;
    const Estimates::Node& estimate = estimates_.nodes[node];
    Step step = order.Unchanged(Step::Kind::kStart, node);
    step.access = AccessOf(order, node);
    step.made = order.rows * step.access.found;
    step.flow = step.rows =
        order.rows * std::min(step.access.found, estimate.count * estimate.share);
    step.cost = CostOf(step.access, order.rows);
    if (beside && !MayStartBeside(order, step)) return std::nullopt;
    if (!beside) ConsiderHashJoin(order, &step);
    if (step.access.id == nullptr && estimates_.avoids_scan[node]) step.cost += kAvoidedCost;
    return step;
  }

  std::optional<Step> Seek(const PartialOrder& order, size_t hop, bool beside) const override {
    if (!optimize_ || (beside && (pattern_.keys_first || !order.steps.empty())))
      return std::nullopt;
    const PatternHop& own = pattern_.hops[hop];
    const auto are_bound = [&order](const std::set<int>& slots) { return order.AreBound(slots); };
    std::optional<Access> access = BestRelationshipAccess(own.element, are_bound, statistics_);
    if (!access.has_value() && !beside) access = ScanOfType(order, own);
    if (!access.has_value() || (beside && access->found > kEqualRows)) return std::nullopt;
    Step step = order.Unchanged(Step::Kind::kSeek, hop);
    step.flow = step.made = step.rows = order.rows * access->found;
    step.cost = CostOf(*access, order.rows);
    // Unlike a hop from a bound node, it asks every shard.
    if (order.reached[own.left] || order.reached[own.right]) step.cost += order.rows * kEqualRows;
    step.access = *std::move(access);
    return step;
  }

  std::optional<Step> Hop(const PartialOrder& order, size_t hop, bool from_left) const override {
    const PatternHop& own = pattern_.hops[hop];
    const size_t far = from_left ? own.right : own.left;
    const Estimates::Node& from = estimates_.nodes[from_left ? own.left : own.right];
    const Estimates::Node& to = estimates_.nodes[far];
    // The relationships of a type are taken to join the labels that the pattern names.
    const bool typed = !own.relationship->types.empty();
    const double all = statistics_.Nodes("");
    double fan = estimates_.relationships[hop] / (typed ? from.count : all);
    if (own.relationship->variable_length) fan = PathsOf(*own.relationship, fan, fan);
    Step step = order.Unchanged(Step::Kind::kHop, hop);
    step.from_left = from_left;
    step.made = order.rows * fan;
    if (order.reached[far]) {
      step.flow = step.made = step.rows = step.made / std::max(2.0, typed ? to.count : all);
      step.cost = order.rows * (IsLong(own) ? 2 * std::sqrt(fan) : 1 + fan) / 2;
      return step;
    }
    step.flow = step.rows = step.made * to.share * (typed ? 1 : to.count / all);
    step.cost = order.rows * (1 + fan) * (IsLong(own) ? kSkew : 1);
    if (RisksHub(own, far)) step.cost += order.rows * kHubCost;
    return step;
  }

  void Settle(const PartialOrder&, const std::vector<int>&, Step* step) const override {
    step->flow = step->rows = std::max(step->rows, 1.0);
  }

 private:
  Access AccessOf(const PartialOrder& order, size_t node) const {
    const auto are_bound = [&order](const std::set<int>& slots) { return order.AreBound(slots); };
    return BestAccess(pattern_.nodes[node], estimates_.nodes[node].label, order.rows, are_bound,
                      statistics_, optimize_);
  }

  std::optional<Access> ScanOfType(const PartialOrder& order, const PatternHop& hop) const {
    Access access;
    access.label = hop.element.labels[0];
    access.found = statistics_.Relationships(hop.element.labels);
    if (!statistics_.searches_types() || access.label.empty() ||
        access.found > kRareRelationshipsMax) {
      return std::nullopt;
    }
    const double worth = std::max(static_cast<double>(kNodesWorthTypeScan()),
                                  statistics_.Relationships({}) / kRelationshipsPerSavedNode);
    for (size_t node = 0; node < pattern_.nodes.size(); ++node) {
      if (order.reached[node] || !IsSmall(pattern_)) return std::nullopt;
      const Access start = AccessOf(order, node);
      if (std::max(start.scanned, start.found) < worth) return std::nullopt;
    }
    return access;
  }

  // An equality may match far more nodes than estimated. Without a key, a cartesian product is
  // risked only at the beginning, and to search a long hop from both of its ends.
  bool MayStartBeside(const PartialOrder& order, const Step& step) const {
    if (order.steps.empty() && step.access.found <= kEqualRows) return true;
    const auto gains = [&](size_t number) {
      const PatternHop& hop = pattern_.hops[number];
      if (!order.reached[hop.left] && !order.reached[hop.right]) return false;
      return IsLong(hop) ? step.rows < order.rows * (kEqualRows + 1) : RisksHub(hop, step.index);
    };
    return std::ranges::any_of(estimates_.nodes[step.index].hops, gains);
  }

  bool RisksHub(const PatternHop& hop, size_t far) const {
    return optimize_ && !hop.relationship->variable_length && estimates_.nodes[far].has_key;
  }

  void ConsiderHashJoin(const PartialOrder& order, Step* step) const {
    if (!optimize_ || !pattern_.opened_once || !IsSmall(pattern_) || step->access.id != nullptr)
      return;
    const auto reads_row = [](const NodeTest* test) { return !test->needs.empty(); };
    if (step->access.indexed && std::ranges::any_of(step->access.equal, reads_row)) return;
    const PatternNode& node = pattern_.nodes[step->index];
    const auto are_bound = [&order](const std::set<int>& slots) { return order.AreBound(slots); };
    if (JoinConditionsOf(pattern_, node.slot, are_bound).keys.empty()) return;
    const auto is_constant = [](const std::set<int>& slots) { return slots.empty(); };
    Access once =
        BestAccess(node, estimates_.nodes[step->index].label, 1, is_constant, statistics_, true);
    // A search that takes the equality finds no more than the join does.
    const double made = step->access.found < once.found
                            ? step->made
                            : order.rows * std::min(std::sqrt(once.found), kEqualRows);
    const double cost = CostOf(once, 1) + made;
    if (cost >= step->cost) return;
    step->access = std::move(once);
    step->access.hashed = true;
    step->made = made;
    step->flow = step->rows = std::min(step->rows, made);
    step->cost = cost;
  }

  const Pattern& pattern_;
  const Estimates estimates_;
  const Statistics& statistics_;
  const bool optimize_;
};

}  // namespace

std::unique_ptr<CostModel> NewShardCosts(const Pattern& pattern, const std::set<int>& bound,
                                         const Statistics& statistics, bool optimize) {
  return std::make_unique<ShardCosts>(pattern, bound, statistics, optimize);
}

}  // namespace graphdb::cypher
