// The costs of a join order on an image. The unit is one row through one hop.
//
// Where equal rows are only counted, a step passes on fewer rows than it has matches, because the
// nodes that nothing reads any more no longer tell rows apart. The cost follows the rows that flow.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/cost/cost_model.h"

namespace graphdb::cypher {
namespace {

constexpr double kListCost = 2;  // of finding a node's list
constexpr double kMissCost = 4;  // of reading memory that is not in the processor's cache
constexpr double kCachedNodes = 20'000;
constexpr double kProbeCost = 4;
constexpr double kMarkTestCost = 0.3;
constexpr double kScanCost = 0.3;
constexpr double kTestCost = 1;
constexpr double kPatternTestCost = 8;
constexpr double kHashCost = 4;
constexpr double kTrailCost = 50;
constexpr Threshold kShardCallCost{"image-shard-call-cost", 20'000};
constexpr Threshold kShardNodeCost{"image-shard-node-cost", 600};

constexpr double kUnknownValues = 100;  // that a property without statistics has
constexpr double kBoundShare = 0.3;
constexpr double kPrefixShare = 0.05;
constexpr double kFewNodes = 10;
constexpr double kHashedRowsMax = 50'000;
constexpr double kRowsLeast = 1e-3;  // so that the orders of an empty result still differ

using Kind = NodeTest::Kind;

// What does not depend on the order.
struct Facts {
  Facts(const Pattern& of, const std::set<int>& bound_before, const Statistics& known)
      : pattern(of), statistics(known), avoids_scan(ScansToAvoid(of, bound_before)) {
    for (const PatternNode& node : pattern.nodes) labels.push_back(RarestLabel(node, statistics));
    likely = labels;
    hops_of.resize(labels.size());
    for (size_t i = 0; i < pattern.hops.size(); ++i) {
      const PatternHop& hop = pattern.hops[i];
      for (const bool left : {true, false}) {
        const size_t node = left ? hop.left : hop.right;
        hops_of[node].push_back(i);
        if (!labels[node].empty() || hop.relationship->min == 0 || !IsSmall(pattern)) {
          continue;
        }
        std::string label =
            statistics.LikelyLabel(hop.relationship->types, DirectionFrom(*hop.relationship, left));
        if (statistics.Nodes(label) < Count(node)) likely[node] = std::move(label);
      }
    }
    for (size_t i = 0; i < pattern.conjuncts.size(); ++i) {
      for (const int slot : pattern.conjuncts[i].needs) conjuncts_of[slot].push_back(i);
    }
  }

  double Count(size_t node) const { return statistics.Nodes(likely[node]); }

  double ShareOf(size_t node, const NodeTest& test) const {
    const graph::ValueStatistics* const values = statistics.Values(likely[node], test.property);
    const double present = values != nullptr ? std::min(1.0, values->nodes / Count(node)) : 1;
    if (test.kind == Kind::kExists) return present;
    if (test.kind == Kind::kPrefix) return present * kPrefixShare;
    if (test.kind == Kind::kEqual || test.kind == Kind::kIn) {
      const double distinct = values != nullptr ? values->distinct : kUnknownValues;
      return present * std::min(1.0, ItemsOf(test) / distinct);
    }
    if (values == nullptr || !values->range.has_value() || !test.value->literal.is_number()) {
      return present * kBoundShare;
    }
    const auto [low, high] = *values->range;
    const double below = (test.value->literal.number() - low) / (high - low);
    if (!std::isfinite(below)) return present * kBoundShare;
    return present * std::clamp(test.kind == Kind::kUpper ? below : 1 - below, 0.01, 1.0);
  }

  const Pattern& pattern;
  const Statistics& statistics;
  const std::vector<bool> avoids_scan;
  std::vector<std::string> labels;  // the rarest one that each node is tested for
  std::vector<std::string> likely;  // or else the one that its hops suggest
  std::vector<std::vector<size_t>> hops_of;
  std::map<int, std::vector<size_t>> conjuncts_of;  // by the slots that they need
};

// The estimates for the steps that follow one partial order.
class NextStep {
 public:
  NextStep(const Facts& facts, const PartialOrder& order) : facts_(facts), order_(order) {}

  bool IsTested(const PatternNode& node) const {
    return ConjunctsOf(node.slot).size() > node.label_conjuncts.size();
  }

  Step Start(size_t node) const {
    const PatternNode& own = pattern().nodes[node];
    const double flow = order_.flow();
    const double scanned = statistics().Nodes(facts_.labels[node]);
    const double found = facts_.Count(node) * ShareOf(node);
    const auto are_bound = [this](const std::set<int>& slots) { return AreBound(slots); };
    Step step = order_.Unchanged(Step::Kind::kStart, node);
    step.access = BestAccess(own, facts_.labels[node], flow, are_bound, statistics(), true);
    step.made = order_.rows * found;
    step.rows = step.made;
    step.flow = flow * found;
    if (step.access.id != nullptr) {
      step.cost = step.flow * kTrailCost;
      return step;
    }
    // Only an equality is joined by hash. Any other condition is tested on each pair.
    bool is_joined = false;
    double constant_share = 1;
    for (const NodeTest& test : own.tests) {
      is_joined = is_joined || (test.kind == Kind::kEqual && AreBound(test.needs));
      if (test.needs.empty()) constant_share *= facts_.ShareOf(node, test);
    }
    const double pairs = is_joined ? step.flow : flow * scanned * constant_share;
    step.cost = scanned * (kScanCost + (own.tests.empty() ? 0 : kTestCost)) + pairs * kTestCost +
                (flow > 1 ? (scanned * constant_share + flow) * kHashCost : 0);
    const double by_index = static_cast<double>(kShardCallCost()) +
                            (flow + step.flow) * static_cast<double>(kShardNodeCost());
    if (step.access.indexed && by_index < step.cost) {
      step.cost = by_index;
      return step;
    }
    step.access = Access();
    step.access.of_image = true;
    step.access.found = found;
    if (facts_.avoids_scan[node]) step.cost += kAvoidedCost;
    return step;
  }

  Step Hop(size_t i, bool from_left) const {
    const PatternHop& hop = pattern().hops[i];
    const size_t far = from_left ? hop.right : hop.left;
    const double flow = order_.flow();
    double listed = Degree(i, from_left, false);
    double fan = Degree(i, from_left, true);
    Step step = order_.Unchanged(Step::Kind::kHop, i);
    step.from_left = from_left;
    step.cost = flow * (IsReached(far) ? kProbeCost : kListCost + listed);
    if (!IsReached(far)) step.cost += flow * Misses(hop, from_left, fan) * kMissCost;
    if (hop.relationship->variable_length) {
      const std::vector<std::string>& types = hop.relationship->types;
      const graph::Direction direction = DirectionFrom(*hop.relationship, from_left);
      const std::string label = statistics().LikelyLabel(types, direction);
      const double onward =
          statistics().Hops(label, types, direction, label) / statistics().Nodes(label);
      fan = listed = PathsOf(*hop.relationship, listed, onward);
      step.cost = flow * kTrailCost * (1 + (IsReached(far) ? 2 * std::sqrt(listed) : listed));
    }
    if (IsReached(far)) fan /= facts_.Count(far);
    const double share = IsReached(far) ? 1 : ShareOf(far);
    step.made = order_.rows * fan;
    step.rows = std::max(step.made * share, kRowsLeast);
    step.flow = order_.met[i] ? flow : flow * fan * share;
    if (!IsReached(far) && !hop.relationship->variable_length) Meet(far, listed, &step);
    return step;
  }

  void Settle(const std::vector<int>& slots, Step* step) const {
    const double tests = CostOfTests(slots);
    step->cost += tests * step->flow * std::clamp(step->made / step->rows, 1.0, kRowsMax);
    if (pattern().counted_except.has_value() && IsSmall(pattern())) {
      Collapse(order_.flow(), tests > 0, step);
    }
    step->rows = std::max(step->rows, kRowsLeast);
    step->flow = std::max(step->flow, kRowsLeast);
  }

 private:
  const Pattern& pattern() const { return facts_.pattern; }
  const Statistics& statistics() const { return facts_.statistics; }
  bool IsBound(int slot) const { return order_.IsBound(slot); }
  bool IsReached(size_t node) const { return order_.reached[node]; }
  bool AreBound(const std::set<int>& slots) const { return order_.AreBound(slots); }
  absl::Span<const size_t> ConjunctsOf(int slot) const {
    const auto known = facts_.conjuncts_of.find(slot);
    return known == facts_.conjuncts_of.end() ? absl::Span<const size_t>() : known->second;
  }

  // Of the nodes with its label, once the node is bound too.
  double ShareOf(size_t node) const {
    const PatternNode& own = pattern().nodes[node];
    const double count = facts_.Count(node);
    double share = 1;
    for (const NodeTest& test : own.tests) {
      if (AreBound(test.needs)) share *= facts_.ShareOf(node, test);
    }
    for (const NodeTest& test : own.ids) share *= AreBound(test.needs) ? ItemsOf(test) / count : 1;
    for (const size_t i : ConjunctsOf(own.slot)) {
      const Conjunct& conjunct = pattern().conjuncts[i];
      const bool ready = std::all_of(conjunct.needs.begin(), conjunct.needs.end(),
                                     [&](int slot) { return slot == own.slot || IsBound(slot); });
      if (conjunct.alternatives == 0 || !ready) continue;
      share *= std::min(1.0, static_cast<double>(conjunct.alternatives) /
                                 std::min(count, kUnknownValues * kFewNodes));
    }
    return std::clamp(share, 1 / count, 1.0);
  }

  // The expected relationships of a bound node, to any node or to one with the label of `to`.
  double Degree(size_t hop, bool from_left, bool to_label) const {
    const PatternHop& own = pattern().hops[hop];
    const size_t from = from_left ? own.left : own.right;
    const std::vector<std::string>& types = own.relationship->types;
    const graph::Direction direction = DirectionFrom(*own.relationship, from_left);
    const std::string to = to_label ? facts_.likely[from_left ? own.right : own.left] : "";
    const double degree =
        statistics().Hops(facts_.likely[from], types, direction, to) / facts_.Count(from);
    for (const size_t i : facts_.hops_of[from]) {
      const PatternHop& before = pattern().hops[i];
      if (order_.walked[i] && before.relationship->types == types &&
          DirectionFrom(*before.relationship, before.left == from) == direction) {
        return degree * statistics().Skew(facts_.likely[from], types, direction);
      }
    }
    return degree;
  }

  // A scan reads lists in their order, and relationships are numbered by their start nodes.
  double Misses(const PatternHop& hop, bool from_left, double fan) const {
    const size_t from = from_left ? hop.left : hop.right;
    const bool in_order = !order_.steps.empty() && order_.steps[0].kind == Step::Kind::kStart &&
                          order_.steps[0].index == from;
    const int slot = hop.relationship->slot;
    const bool reads_values =
        !ConjunctsOf(slot).empty() ||
        (pattern().counted_except.has_value() && pattern().counted_except->contains(slot));
    const bool outgoing =
        DirectionFrom(*hop.relationship, from_left) == graph::Direction::kOutgoing;
    return (in_order || facts_.Count(from) < kCachedNodes ? 0 : 1) +
           (reads_values && !outgoing ? fan : 0);
  }

  // Intersects with the shortest list of a later hop from a bound node to `far`.
  void Meet(size_t far, double listed, Step* step) const {
    double shortest = kRowsMax;
    for (const size_t i : facts_.hops_of[far]) {
      const PatternHop& hop = pattern().hops[i];
      const bool from_left = hop.right == far;
      if (i == step->index || order_.walked[i] || hop.relationship->variable_length ||
          !IsReached(from_left ? hop.left : hop.right) || Degree(i, from_left, true) >= shortest) {
        continue;
      }
      shortest = Degree(i, from_left, true);
      step->meets = i;
    }
    if (!step->meets.has_value()) return;
    step->flow *= std::min(1.0, shortest / facts_.Count(far));
    step->cost = step->flow + order_.flow() * (2 * kListCost + std::min(listed * kMarkTestCost,
                                                                        shortest * kProbeCost));
  }

  // For each row, of the conditions that binding `slots` has made ready.
  double CostOfTests(const std::vector<int>& slots) const {
    double cost = 0;
    for (const int slot : slots) {
      for (const size_t i : ConjunctsOf(slot)) {
        const Conjunct& conjunct = pattern().conjuncts[i];
        if (conjunct.expr->kind == ExprKind::kHasLabels || !AreBound(conjunct.needs)) continue;
        cost += NeedsPlan(*conjunct.expr) ? kPatternTestCost : kTestCost;
      }
    }
    return cost;
  }

  bool IsReadLater(int slot) const {
    const absl::Span<const size_t> own = ConjunctsOf(slot);
    return pattern().counted_except->contains(slot) ||
           std::any_of(own.begin(), own.end(), [this](size_t i) {
             return pattern().conjuncts[i].needs_all || !AreBound(pattern().conjuncts[i].needs);
           });
  }

  // Lowers the flow of a step that has just been taken to the rows that still differ.
  void Collapse(double flow_before, bool has_tests, Step* step) const {
    size_t newest = 0;                // the last step that has bound something that is still read
    double values = order_.flows[0];  // that those can have together
    const auto note = [&](int slot, double count) {
      const auto at = order_.bound_at.find(slot);
      if (at == order_.bound_at.end()) return;
      newest = std::max(newest, at->second);
      values *= count;
    };
    for (size_t node = 0; node < pattern().nodes.size(); ++node) {
      const std::vector<size_t>& hops = facts_.hops_of[node];
      if (IsReadLater(pattern().nodes[node].slot) ||
          std::any_of(hops.begin(), hops.end(), [this](size_t i) { return !order_.walked[i]; })) {
        note(pattern().nodes[node].slot, facts_.Count(node));
      }
    }
    for (const PatternHop& hop : pattern().hops) {
      bool is_read = IsReadLater(hop.relationship->slot);
      for (size_t i = 0; i < order_.walked.size(); ++i) {
        is_read = is_read || (!order_.walked[i] && MayCollide(hop, pattern().hops[i]));
      }
      if (is_read) note(hop.relationship->slot, kRowsMax);
    }
    const bool is_hop = step->kind == Step::Kind::kHop &&
                        !pattern().hops[step->index].relationship->variable_length;
    if (newest < order_.flows.size() && is_hop && !has_tests) {
      step->cost = std::min(step->cost, flow_before * kProbeCost);
      step->flow = std::min(step->flow, flow_before);
    }
    const double by_neighbors = newest < order_.flows.size() ? order_.flows[newest] : step->flow;
    if (values < kHashedRowsMax && 4 * values < std::min(step->flow, by_neighbors)) {
      step->combine = Step::Combine::kByHash;
      step->cost += step->flow * kHashCost;
      step->flow = values;
    } else if (2 * by_neighbors < step->flow) {
      step->combine = Step::Combine::kNeighbors;
      step->cost += step->flow;
      step->flow = by_neighbors;
    }
  }

  const Facts& facts_;
  const PartialOrder& order_;
};

class ImageCosts final : public CostModel {
 public:
  ImageCosts(const Pattern& pattern, const std::set<int>& bound, const Statistics& statistics)
      : facts_(pattern, bound, statistics) {}

  std::optional<Step> Start(const PartialOrder& order, size_t node, bool beside) const override {
    const NextStep next(facts_, order);
    if (beside && !next.IsTested(facts_.pattern.nodes[node])) return std::nullopt;
    Step step = next.Start(node);
    if (beside && step.rows > order.rows * kFewNodes) return std::nullopt;
    return step;
  }
  // An image has no indexes on relationships.
  std::optional<Step> Seek(const PartialOrder&, size_t, bool) const override {
    return std::nullopt;
  }
  std::optional<Step> Hop(const PartialOrder& order, size_t hop, bool from_left) const override {
    if (!from_left && order.reached[facts_.pattern.hops[hop].left]) return std::nullopt;
    return NextStep(facts_, order).Hop(hop, from_left);
  }
  void Settle(const PartialOrder& order, const std::vector<int>& slots, Step* step) const override {
    NextStep(facts_, order).Settle(slots, step);
  }

 private:
  const Facts facts_;
};

}  // namespace

std::unique_ptr<CostModel> NewImageCosts(const Pattern& pattern, const std::set<int>& bound,
                                         const Statistics& statistics) {
  return std::make_unique<ImageCosts>(pattern, bound, statistics);
}

}  // namespace graphdb::cypher
