// What the planner knows about one pattern, and the order in which it is matched.
// planner_pattern.cc collects the conditions, and planner_order.cc chooses by estimated cost.
//
// Plain data and pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/cypher/ast.h"
#include "core/graph/schema.h"

namespace graphdb::cypher {

// One condition of a MATCH, tested once all it needs is bound.
struct Conjunct {
  const Expr* expr = nullptr;
  ExprPtr owned;           // where the planner made it
  std::set<int> needs;     // slots
  bool needs_all = false;  // tested last
  bool done = false;
};

// A condition on the id or on one property of a node, in a form that a search can use.
struct NodeTest {
  enum class Kind : uint8_t { kEqual, kIn, kLower, kUpper, kPrefix, kExists };
  Kind kind = Kind::kExists;  // every kind implies that the property exists
  std::string property;
  const Expr* value = nullptr;
  bool inclusive = false;
  bool text = false;    // of an id: as elementId() gives it
  std::set<int> needs;  // slots that `value` is computed from
  size_t conjunct = 0;
};

struct PatternNode {
  int slot = kNoSlot;
  std::vector<std::string> labels;
  std::vector<NodeTest> ids;
  std::vector<NodeTest> tests;
  std::vector<size_t> label_conjuncts;  // those that test one label and nothing else
};

struct PatternHop {
  const RelationshipPattern* relationship = nullptr;
  size_t left = 0;  // in Pattern::nodes
  size_t right = 0;
  bool known = true;    // whether `needs` is complete
  std::set<int> needs;  // slots that must be bound before it is walked
};

struct Pattern {
  std::vector<PatternNode> nodes;  // one for each slot
  std::vector<PatternHop> hops;    // without shortest paths
  std::vector<Conjunct> conjuncts;
  // The nodes with a unique key are found first. A MERGE then reads only the relationships between
  // its ends, and does not conflict with others that add to the same node.
  bool keys_first = false;
};

Pattern DescribePattern(const std::vector<const PathPattern*>& paths, const Expr* where);

// The slots an expression reads; false where only the planner of a subquery
// would know them.
bool AppendNeeds(const Expr& expr, std::set<int>& needs);
// False only if it certainly does not read the slot, not even in a subquery.
bool MayRead(const Expr& expr, int slot);
// Has it another value each time?
bool Draws(const Expr& expr);
// Whether it holds a pattern or a subquery, which a plan has to compute first.
bool NeedsPlan(const Expr& expr);
bool IsVariable(const Expr& expr);

inline constexpr double kRowsMax = 1e15;  // of an estimate

// Estimates from a catalog. Without statistics they describe a small graph with equal labels.
class Statistics {
 public:
  explicit Statistics(const graph::Catalog* catalog) : catalog_(catalog) {}

  bool known() const { return catalog_ != nullptr && catalog_->nodes > 0; }
  double Nodes(const std::string& label) const;  // at least 1
  double Relationships(const std::vector<std::string>& types) const;
  absl::Span<const graph::IndexDefinition> indexes() const;

 private:
  const graph::Catalog* catalog_;
};

// How the nodes of a start point are found.
struct Access {
  const NodeTest* id = nullptr;
  std::string label;
  std::vector<std::string> properties;
  std::vector<const NodeTest*> equal;  // for the first properties; at most one is kIn
  const NodeTest* lower = nullptr;     // for the next property
  const NodeTest* upper = nullptr;
  const NodeTest* prefix = nullptr;
  bool indexed = false;
  bool unique = false;  // by an equality on each property of a uniqueness constraint
  double scanned = 0;   // nodes that one search reads in vain
  double found = 0;     // for each input row
};

struct Step {
  enum class Kind : uint8_t { kStart, kHop, kEndpoints, kStuck };
  Kind kind = Kind::kStuck;
  size_t index = 0;  // of the node or the hop
  bool from_left = true;
  Access access;
  double made = 0;  // rows before the conditions are tested
  double rows = 0;  // and after
  double cost = 0;
};

// The steps that bind all nodes and hops, given `rows` input rows in which `bound` are bound. It
// ends with kStuck if the properties of hops depend on each other.
std::vector<Step> ChooseOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                              const Statistics& statistics, bool optimize);

}  // namespace graphdb::cypher
