// Start points, direction and join order. The cost of a plan is an estimate of the elements that
// it reads and the rows that it makes. Each possible first step is completed greedily, and the
// cheapest result is taken.
#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/cost/pattern.h"

namespace graphdb::cypher {
namespace {

using Kind = NodeTest::Kind;

constexpr double kEqualRows = 10;  // that have one value of a property
constexpr double kEqualShare = 0.1;
constexpr double kListItems = 10;
constexpr double kBoundShare = 0.3;
constexpr double kPrefixShare = 0.05;
constexpr double kScanCost = 0.25;  // of a node that a shard reads and rejects
constexpr double kRowsPerSearch = 1024;
constexpr double kSkew = 4;  // paths pass through nodes of more than average degree
constexpr uint64_t kLengthsEstimated = 6;

// They bound the time of planning.
constexpr Threshold kFirstStepsMax{"plan-first-steps", 16};
constexpr Threshold kStartsComparedMax{"plan-starts", 32};

double EqualShare(double nodes) { return std::clamp(nodes * kEqualShare, 1.0, kEqualRows) / nodes; }

double ShareOf(const NodeTest* test, double nodes) {
  if (test == nullptr || test->kind == Kind::kExists) return 1;
  if (test->kind == Kind::kPrefix) return kPrefixShare;
  if (test->kind == Kind::kLower || test->kind == Kind::kUpper) return kBoundShare;
  return std::min(1.0, ItemsOf(*test) * EqualShare(nodes));
}

// What does not depend on the order.
struct Estimates {
  struct Node {
    std::string label;  // the rarest
    double count = 1;   // of that label
    double share = 1;   // of those nodes, that pass the other conditions
  };
  std::vector<Node> nodes;
  std::vector<bool> avoids_scan;      // of each node
  std::vector<double> relationships;  // of each hop
};

Estimates Estimate(const Pattern& pattern, const std::set<int>& bound,
                   const Statistics& statistics) {
  Estimates estimates;
  for (const PatternNode& node : pattern.nodes) {
    Estimates::Node& estimate = estimates.nodes.emplace_back();
    estimate.label = RarestLabel(node, statistics);
    estimate.count = statistics.Nodes(estimate.label);
    for (const NodeTest& test : node.tests) estimate.share *= ShareOf(&test, estimate.count);
    for (const NodeTest& test : node.ids) estimate.share *= ItemsOf(test) / estimate.count;
    estimate.share = std::clamp(estimate.share, 1 / estimate.count, 1.0);
  }
  for (const PatternHop& hop : pattern.hops) {
    const double ways = hop.relationship->direction == PatternDirection::kBoth ? 2 : 1;
    estimates.relationships.push_back(ways * statistics.Relationships(hop.relationship->types));
  }
  estimates.avoids_scan = ScansToAvoid(pattern, bound);
  return estimates;
}

double CostOf(const Access& access, double rows) {
  return access.scanned * kScanCost * std::ceil(rows / kRowsPerSearch) + rows * access.found;
}

// Compares the ways to find a node on the shards.
class AccessChooser {
 public:
  AccessChooser(double rows, SlotTest are_bound, const Statistics& statistics, bool optimize)
      : rows_(rows), are_bound_(are_bound), statistics_(statistics), optimize_(optimize) {}

  Access Best(const PatternNode& node, const std::string& label) const {
    for (const NodeTest& test : node.ids) {
      if (!are_bound_(test.needs)) continue;
      Access access;
      access.id = &test;
      access.found = std::min(ItemsOf(test), kListItems) * 0.99;
      return access;
    }
    Access best = Scan(node, label);
    if (!optimize_ || node.tests.empty()) return best;
    for (const graph::IndexDefinition& index : statistics_.indexes()) {
      if (index.relationships) continue;
      std::optional<Access> seek = Seek(node, index);
      if (seek.has_value() &&
          (CostOf(*seek, rows_) < CostOf(best, rows_) || IsKeyBeside(*seek, best)))
        best = *std::move(seek);
    }
    return best;
  }

  // Without an index, relationships are found only through their nodes.
  std::optional<Access> BestOfRelationships(const PatternNode& element) const {
    std::optional<Access> best;
    for (const graph::IndexDefinition& index : statistics_.indexes()) {
      if (!index.relationships || !optimize_) continue;
      std::optional<Access> seek = Seek(element, index);
      if (seek.has_value() && (!best.has_value() || seek->found < best->found))
        best = std::move(seek);
    }
    return best;
  }

 private:
  // A unique key is on one shard, whereas every other search visits all of them.
  bool IsKeyBeside(const Access& seek, const Access& best) const {
    return seek.unique && !best.unique && CostOf(seek, rows_) <= CostOf(best, rows_);
  }

  const NodeTest* Find(const PatternNode& node, const std::string& property, Kind kind) const {
    for (const NodeTest& test : node.tests) {
      if (test.kind == kind && test.property == property && are_bound_(test.needs)) return &test;
    }
    return nullptr;
  }

  // Returns false if the property has no equality that the access can take.
  bool AddEqual(const PatternNode& node, const std::string& property, Access& access) const {
    const bool has_list = std::any_of(access.equal.begin(), access.equal.end(),
                                      [](const NodeTest* test) { return test->kind == Kind::kIn; });
    const NodeTest* test = Find(node, property, Kind::kEqual);
    if (test == nullptr && !has_list) test = Find(node, property, Kind::kIn);
    if (test != nullptr) access.equal.push_back(test);
    return test != nullptr;
  }

  bool AddRange(const PatternNode& node, const std::string& property, Access& access) const {
    access.prefix = Find(node, property, Kind::kPrefix);
    if (access.prefix != nullptr) return true;
    access.lower = Find(node, property, Kind::kLower);
    access.upper = Find(node, property, Kind::kUpper);
    return access.lower != nullptr || access.upper != nullptr;
  }

  const NodeTest* FindNarrowing(const PatternNode& node,
                                const graph::IndexDefinition& index) const {
    for (const NodeTest& test : node.tests) {
      const bool fits = (index.kind == graph::IndexKind::kText && test.substring != nullptr) ||
                        (index.kind == graph::IndexKind::kPoint && test.region.from != nullptr);
      if (fits && test.property == index.properties[0] && are_bound_(test.needs)) return &test;
    }
    return nullptr;
  }

  static double Found(const Access& access, double nodes) {
    double found = nodes;
    for (const NodeTest* test : access.equal) found *= ShareOf(test, nodes);
    for (const NodeTest* test : {access.lower, access.upper, access.prefix}) {
      found *= ShareOf(test, nodes);
    }
    if (access.narrowing != nullptr) found *= kPrefixShare;
    return std::max(found, 1.0);
  }

  // Without an index, the shards still test the conditions while they scan.
  Access Scan(const PatternNode& node, const std::string& label) const {
    Access access;
    access.label = label;
    std::vector<std::string>& taken = access.properties;
    const auto is_new = [&](const NodeTest& test) {
      return optimize_ && taken.size() < graph::kIndexPropertiesMax &&
             std::find(taken.begin(), taken.end(), test.property) == taken.end();
    };
    for (const NodeTest& test : node.tests) {
      const bool equal = test.kind == Kind::kEqual || test.kind == Kind::kIn;
      if (equal && is_new(test) && AddEqual(node, test.property, access)) {
        taken.push_back(test.property);
      }
    }
    for (const NodeTest& test : node.tests) {
      if (test.value == nullptr || !is_new(test) || !are_bound_(test.needs)) continue;
      if (!AddRange(node, test.property, access)) continue;
      taken.push_back(test.property);
      break;
    }
    access.scanned = statistics_.Nodes(label);
    access.found = Found(access, access.scanned);
    return access;
  }

  std::optional<Access> Seek(const PatternNode& node, const graph::IndexDefinition& index) const {
    const bool has_label =
        std::find(node.labels.begin(), node.labels.end(), index.label) != node.labels.end();
    if (index.properties.empty() || !index.is_ordered() || (!has_label && !index.label.empty()))
      return std::nullopt;
    // An index has only the nodes with all of its properties.
    for (const std::string& property : index.properties) {
      if (std::none_of(node.tests.begin(), node.tests.end(),
                       [&](const NodeTest& test) { return test.property == property; })) {
        return std::nullopt;
      }
    }
    Access access;
    access.label = index.label;
    access.properties = index.properties;
    access.indexed = true;
    for (const std::string& property : index.properties) {
      if (AddEqual(node, property, access)) continue;
      if (!AddRange(node, property, access)) access.narrowing = FindNarrowing(node, index);
      break;
    }
    access.found = Found(access, index.relationships ? statistics_.Relationships(node.labels)
                                                     : statistics_.Nodes(index.label));
    if (index.unique && access.equal.size() == index.properties.size()) {
      access.unique = true;
      access.found = 1;
      for (const NodeTest* test : access.equal) access.found *= ItemsOf(*test);
    }
    return access;
  }

  const double rows_;
  const SlotTest are_bound_;
  const Statistics& statistics_;
  const bool optimize_;
};

// One order, step by step.
class Order {
 public:
  Order(const Pattern& pattern, const Estimates& estimates, const Statistics& statistics,
        const std::set<int>& bound, double rows, bool optimize)
      : pattern_(pattern),
        estimates_(estimates),
        statistics_(statistics),
        outer_(bound),
        optimize_(optimize),
        rows_(rows),
        walked_(pattern.hops.size(), false) {
    for (const PatternNode& node : pattern.nodes) reached_.push_back(IsBound(node.slot));
  }

  double cost() const { return cost_; }
  std::vector<Step>& steps() { return steps_; }

  // False if that is no reasonable first step.
  bool StartAt(size_t node) {
    if (reached_[node]) return false;
    Step step = Start(node);
    // Beside bound nodes it is a cartesian product, which is too risky with many nodes.
    if (step.access.found > kEqualRows && BestHop().has_value()) return false;
    Take(std::move(step));
    return true;
  }

  bool StartAtRelationship(size_t hop) {
    std::optional<Step> step = Seek(hop);
    if (!step.has_value() || (step->access.found > kEqualRows && BestHop().has_value()))
      return false;
    Take(*std::move(step));
    return true;
  }

  void StartAtKeys() {
    for (size_t node = 0; node < reached_.size(); ++node) {
      if (!reached_[node] && AccessOf(node).unique) Take(Start(node));
    }
  }

  void Complete() {
    while (std::optional<Step> step = NextStep()) Take(*std::move(step));
    if (std::find(walked_.begin(), walked_.end(), false) == walked_.end()) return;
    Step& stuck = steps_.emplace_back();
    stuck.index =
        static_cast<size_t>(std::find(walked_.begin(), walked_.end(), false) - walked_.begin());
  }

 private:
  bool IsBound(int slot) const { return outer_.count(slot) > 0 || added_.count(slot) > 0; }
  bool AreBound(const std::set<int>& slots) const {
    return std::all_of(slots.begin(), slots.end(), [this](int slot) { return IsBound(slot); });
  }

  void Reach(size_t node) {
    reached_[node] = true;
    added_.insert(pattern_.nodes[node].slot);
  }

  void Take(Step step) {
    if (step.kind == Step::Kind::kStart) {
      Reach(step.index);
    } else if (step.kind == Step::Kind::kSeek) {
      added_.insert(pattern_.hops[step.index].element.slot);
    } else {
      const PatternHop& hop = pattern_.hops[step.index];
      walked_[step.index] = true;
      added_.insert(hop.relationship->slot);
      Reach(hop.left);
      Reach(hop.right);
    }
    step.made = std::min(step.made, kRowsMax);
    rows_ = step.rows = std::clamp(step.rows, 1.0, kRowsMax);
    cost_ += step.cost;
    steps_.push_back(std::move(step));
  }

  std::optional<Step> NextStep() const {
    std::optional<Step> hop = BestHop();
    if (!hop.has_value()) return BestStart();
    if (!optimize_ || hop->kind != Step::Kind::kHop) return hop;
    // A long hop is cheaper from both ends, if the far end is easy to find.
    const PatternHop& walk = pattern_.hops[hop->index];
    const size_t far = hop->from_left ? walk.right : walk.left;
    if (reached_[far] || walk.relationship->max.value_or(0) < 2) return hop;
    Step start = Start(far);
    const double both = start.cost + start.rows * 2 * std::sqrt(hop->made / rows_);
    if (start.rows <= rows_ * kEqualRows * 1.01 && both < hop->cost * kSkew) return start;
    return hop;
  }

  std::optional<Step> BestHop() const {
    std::optional<Step> best;
    for (size_t i = 0; i < pattern_.hops.size(); ++i) {
      if (walked_[i]) continue;
      const PatternHop& hop = pattern_.hops[i];
      if (!hop.relationship->variable_length && IsBound(hop.relationship->slot)) {
        Step step;
        step.kind = Step::Kind::kEndpoints;
        step.index = i;
        step.made = step.rows = step.cost = rows_;
        return step;
      }
      for (const bool from_left : {true, false}) {
        if (!reached_[from_left ? hop.left : hop.right] || !hop.known || !AreBound(hop.needs)) {
          continue;
        }
        Step step = Hop(i, from_left);
        const bool better = !best.has_value() || step.rows + step.cost < best->rows + best->cost;
        if (better) best = std::move(step);
      }
    }
    return best;
  }

  Step Hop(size_t i, bool from_left) const {
    const PatternHop& hop = pattern_.hops[i];
    const size_t far = from_left ? hop.right : hop.left;
    const Estimates::Node& from = estimates_.nodes[from_left ? hop.left : hop.right];
    const Estimates::Node& to = estimates_.nodes[far];
    // The relationships of a type are taken to join the labels that the pattern names.
    const bool typed = !hop.relationship->types.empty();
    const double all = statistics_.Nodes("");
    double fan = estimates_.relationships[i] / (typed ? from.count : all);
    if (hop.relationship->variable_length) fan = PathsOf(*hop.relationship, fan, fan);
    Step step;
    step.kind = Step::Kind::kHop;
    step.index = i;
    step.from_left = from_left;
    step.cost = rows_ * (1 + fan);
    step.made = rows_ * fan;
    step.rows = step.made * to.share * (typed ? 1 : to.count / all);
    if (reached_[far]) {
      step.made = step.rows = step.made / std::max(2.0, typed ? to.count : all);
      const bool meets = hop.relationship->max.value_or(0) > 1;
      step.cost = rows_ * (meets ? 2 * std::sqrt(fan) : 1 + fan) / 2;
    }
    return step;
  }

  std::optional<Step> BestStart() const {
    std::optional<Step> best;
    size_t compared = 0;
    for (size_t i = 0; i < reached_.size(); ++i) {
      if (reached_[i] || (++compared > kStartsComparedMax() && pattern_.nodes[i].ids.empty()))
        continue;
      Step step = Start(i);
      if (!best.has_value() || step.rows + step.cost < best->rows + best->cost) best = step;
    }
    for (size_t i = 0; i < std::min(walked_.size(), kStartsComparedMax()) && best.has_value();
         ++i) {
      std::optional<Step> step = Seek(i);
      if (step.has_value() && step->rows + step->cost < best->rows + best->cost) best = step;
    }
    return best;
  }

  std::optional<Step> Seek(size_t i) const {
    const PatternHop& hop = pattern_.hops[i];
    if (hop.element.tests.empty() || walked_[i] || IsBound(hop.element.slot)) return std::nullopt;
    const auto are_bound = [this](const std::set<int>& slots) { return AreBound(slots); };
    std::optional<Access> access =
        AccessChooser(rows_, are_bound, statistics_, optimize_).BestOfRelationships(hop.element);
    if (!access.has_value()) return std::nullopt;
    Step step;
    step.kind = Step::Kind::kSeek;
    step.index = i;
    step.made = step.rows = rows_ * access->found;
    // Unlike a hop from a bound node, it asks every shard.
    step.cost = CostOf(*access, rows_) +
                (reached_[hop.left] || reached_[hop.right] ? rows_ * kEqualRows : 0);
    step.access = *std::move(access);
    return step;
  }

  Step Start(size_t i) const {
    Step step;
    step.kind = Step::Kind::kStart;
    step.index = i;
    step.access = AccessOf(i);
    step.made = rows_ * step.access.found;
    step.rows =
        rows_ * std::min(step.access.found, estimates_.nodes[i].count * estimates_.nodes[i].share);
    step.cost = CostOf(step.access, rows_);
    if (step.access.id == nullptr && estimates_.avoids_scan[i]) step.cost += kAvoidedCost;
    return step;
  }

  Access AccessOf(size_t i) const {
    const auto are_bound = [this](const std::set<int>& slots) { return AreBound(slots); };
    return BestAccess(pattern_.nodes[i], estimates_.nodes[i].label, rows_, are_bound, statistics_,
                      optimize_);
  }

  const Pattern& pattern_;
  const Estimates& estimates_;
  const Statistics& statistics_;
  const std::set<int>& outer_;
  const bool optimize_;
  double rows_;
  double cost_ = 0;
  std::set<int> added_;
  std::vector<bool> reached_;  // by node
  std::vector<bool> walked_;   // by hop
  std::vector<Step> steps_;
};

}  // namespace

double ItemsOf(const NodeTest& test) {
  if (test.kind != Kind::kIn) return 1;
  return test.value->kind == ExprKind::kList ? static_cast<double>(test.value->args.size())
                                             : kListItems;
}

Access BestAccess(const PatternNode& node, const std::string& label, double rows,
                  SlotTest are_bound, const Statistics& statistics, bool optimize) {
  return AccessChooser(rows, are_bound, statistics, optimize).Best(node, label);
}

std::string RarestLabel(const PatternNode& node, const Statistics& statistics) {
  std::string rarest;
  for (const std::string& label : node.labels) {
    if (rarest.empty() || statistics.Nodes(label) < statistics.Nodes(rarest)) rarest = label;
  }
  return rarest;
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

std::vector<Step> ChooseOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                              const Statistics& statistics, bool optimize) {
  const Estimates estimates = Estimate(pattern, bound, statistics);
  Order empty(pattern, estimates, statistics, bound, rows, optimize);
  if (pattern.keys_first && !pattern.hops.empty()) empty.StartAtKeys();
  Order greedy = empty;
  greedy.Complete();
  double best_cost = greedy.cost();
  std::vector<Step> best = std::move(greedy.steps());
  const size_t nodes = pattern.nodes.size();
  if (!optimize || nodes > kFirstStepsMax() || pattern.hops.size() > 2 * kFirstStepsMax())
    return best;
  for (size_t first = 0; first < nodes + pattern.hops.size() && !pattern.hops.empty(); ++first) {
    if (first >= nodes && (pattern.keys_first || pattern.hops[first - nodes].element.tests.empty()))
      continue;
    Order order = empty;
    if (!(first < nodes ? order.StartAt(first) : order.StartAtRelationship(first - nodes)))
      continue;
    order.Complete();
    if (order.cost() >= best_cost * 0.99) continue;
    best_cost = order.cost();
    best = std::move(order.steps());
  }
  return best;
}

}  // namespace graphdb::cypher
