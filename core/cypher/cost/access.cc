#include "core/cypher/cost/access.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

using Kind = NodeTest::Kind;
using Tests = std::vector<NodeTest>;

constexpr double kEqualShare = 0.1;
constexpr double kListItems = 10;
constexpr double kBoundShare = 0.3;
constexpr double kPrefixShare = 0.05;
constexpr double kScanCost = 0.25;  // of a node that a shard reads and rejects
constexpr Threshold kRowsPerSearch{"plan-search-rows", 1024};

double EqualShare(double nodes) { return std::clamp(nodes * kEqualShare, 1.0, kEqualRows) / nodes; }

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
    if (!optimize_) return best;
    if (label.empty()) OfferDynamicLabel(node, &best);
    OfferSeeks(node, node.tests, &best);
    for (const Disjunction& disjunction : node.disjunctions) Offer(Union(node, disjunction), &best);
    return best;
  }

  std::optional<Access> BestOfRelationships(const PatternNode& element) const {
    std::optional<Access> best;
    for (const graph::IndexDefinition& index : statistics_.indexes()) {
      if (!index.relationships) continue;
      std::optional<Access> seek = Seek(element, element.tests, index);
      if (seek.has_value() && (!best.has_value() || seek->found < best->found))
        best = std::move(seek);
    }
    return best;
  }

 private:
  void Offer(std::optional<Access> seek, Access* best) const {
    if (seek.has_value() &&
        (CostOf(*seek, rows_) < CostOf(*best, rows_) || IsKeyBeside(*seek, *best))) {
      *best = *std::move(seek);
    }
  }

  // The access refers to `tests`, which take the place of the node's own.
  void OfferSeeks(const PatternNode& node, const Tests& tests, Access* best) const {
    if (tests.empty()) return;
    for (const graph::IndexDefinition& index : statistics_.indexes()) {
      if (!index.relationships) Offer(Seek(node, tests, index), best);
    }
  }

  // The label is not known yet, so it is taken to have one of the indexes of any label. A shard
  // that finds no such index scans the label.
  void OfferDynamicLabel(const PatternNode& node, Access* best) const {
    const auto is_known = [this](const NodeTest& test) { return are_bound_(test.needs); };
    const auto names = std::ranges::find_if(node.dynamic_labels, is_known);
    if (names == node.dynamic_labels.end()) return;
    PatternNode labeled;
    for (const graph::IndexDefinition& index : statistics_.indexes()) {
      if (index.relationships || index.label.empty()) continue;
      labeled.labels = {index.label};
      std::optional<Access> seek = Seek(labeled, node.tests, index);
      if (seek.has_value() && seek->narrowing == nullptr) Offer(std::move(seek), best);
    }
    best->label.clear();
    best->unique = false;
    best->dynamic_label = &*names;
  }

  std::optional<Access> Union(const PatternNode& node, const Disjunction& disjunction) const {
    if (!are_bound_(disjunction.needs)) return std::nullopt;
    Access all;
    std::vector<Access> branches;
    for (const Tests& tests : disjunction.tests) {
      Access& branch = branches.emplace_back();
      branch.found = kRowsMax;
      OfferSeeks(node, tests, &branch);
      if (!branch.indexed) return std::nullopt;
      all.found += branch.found;
    }
    all.indexed = true;
    all.disjunction = &disjunction;
    all.branches = std::make_shared<std::vector<Access>>(std::move(branches));
    return all;
  }

  // A unique key is on one shard, whereas every other search visits all of them.
  bool IsKeyBeside(const Access& seek, const Access& best) const {
    return seek.unique && !best.unique && CostOf(seek, rows_) <= CostOf(best, rows_);
  }

  const NodeTest* Find(const Tests& tests, const std::string& property, Kind kind) const {
    for (const NodeTest& test : tests) {
      if (test.kind == kind && test.property == property && are_bound_(test.needs)) return &test;
    }
    return nullptr;
  }

  // Returns false if the property has no equality that the access can take.
  bool AddEqual(const Tests& tests, const std::string& property, Access& access) const {
    const bool has_list = std::any_of(access.equal.begin(), access.equal.end(),
                                      [](const NodeTest* test) { return test->kind == Kind::kIn; });
    const NodeTest* test = Find(tests, property, Kind::kEqual);
    if (test == nullptr && !has_list) test = Find(tests, property, Kind::kIn);
    if (test != nullptr) access.equal.push_back(test);
    return test != nullptr;
  }

  bool AddRange(const Tests& tests, const std::string& property, Access& access) const {
    access.prefix = Find(tests, property, Kind::kPrefix);
    if (access.prefix != nullptr) return true;
    access.lower = Find(tests, property, Kind::kLower);
    access.upper = Find(tests, property, Kind::kUpper);
    return access.lower != nullptr || access.upper != nullptr;
  }

  const NodeTest* FindNarrowing(const Tests& tests, const graph::IndexDefinition& index) const {
    for (const NodeTest& test : tests) {
      const bool fits = (index.kind == graph::IndexKind::kText && test.substring != nullptr) ||
                        (index.kind == graph::IndexKind::kPoint && test.region.from != nullptr);
      if (fits && test.property == index.properties[0] && are_bound_(test.needs)) return &test;
    }
    return nullptr;
  }

  static double Found(const Access& access, double nodes) {
    double found = nodes;
    for (const NodeTest* test : access.equal) found *= GuessedShare(test, nodes);
    for (const NodeTest* test : {access.lower, access.upper, access.prefix}) {
      found *= GuessedShare(test, nodes);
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
      if (equal && is_new(test) && AddEqual(node.tests, test.property, access)) {
        taken.push_back(test.property);
      }
    }
    for (const NodeTest& test : node.tests) {
      if (test.value == nullptr || !is_new(test) || !are_bound_(test.needs)) continue;
      if (!AddRange(node.tests, test.property, access)) continue;
      taken.push_back(test.property);
      break;
    }
    access.scanned = statistics_.Nodes(label);
    access.found = Found(access, access.scanned);
    return access;
  }

  std::optional<Access> Seek(const PatternNode& node, const Tests& tests,
                             const graph::IndexDefinition& index) const {
    const bool has_label =
        std::find(node.labels.begin(), node.labels.end(), index.label) != node.labels.end();
    if (index.properties.empty() || !index.is_ordered() || (!has_label && !index.label.empty()))
      return std::nullopt;
    // An index has only the nodes with all of its properties.
    for (const std::string& property : index.properties) {
      if (std::none_of(tests.begin(), tests.end(),
                       [&](const NodeTest& test) { return test.property == property; })) {
        return std::nullopt;
      }
    }
    Access access;
    access.label = index.label;
    access.properties = index.properties;
    access.indexed = true;
    for (const std::string& property : index.properties) {
      if (AddEqual(tests, property, access)) continue;
      if (!AddRange(tests, property, access)) access.narrowing = FindNarrowing(tests, index);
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

}  // namespace

double GuessedShare(const NodeTest* test, double nodes) {
  if (test == nullptr || test->kind == Kind::kExists) return 1;
  if (test->kind == Kind::kPrefix) return kPrefixShare;
  if (test->kind == Kind::kLower || test->kind == Kind::kUpper) return kBoundShare;
  return std::min(1.0, ItemsOf(*test) * EqualShare(nodes));
}

double CostOf(const Access& access, double rows) {
  const double searches = std::ceil(rows / static_cast<double>(kRowsPerSearch()));
  return access.scanned * kScanCost * searches + rows * access.found;
}

bool FindsOne(const Access& access) {
  const auto is_single = [](const NodeTest* test) { return test->kind == Kind::kEqual; };
  if (access.id != nullptr) return is_single(access.id);
  return access.unique && std::ranges::all_of(access.equal, is_single);
}

std::optional<Access> BestRelationshipAccess(const PatternNode& element, SlotTest are_bound,
                                             const Statistics& statistics) {
  return AccessChooser(1, are_bound, statistics, true).BestOfRelationships(element);
}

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

}  // namespace graphdb::cypher
