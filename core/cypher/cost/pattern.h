// What the planner knows about one pattern, and the order in which it is matched.
// cost/pattern.cc collects the conditions, and cost/order.cc chooses by estimated cost.
//
// Plain data and pure functions.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "core/cypher/cost/statistics.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

// One condition of a MATCH, tested once all it needs is bound.
struct Conjunct {
  const Expr* expr = nullptr;
  ExprPtr owned;           // where the planner made it
  std::set<int> needs;     // slots
  bool needs_all = false;  // tested last
  bool guard = false;      // it fails on purpose, and `needs` is all that it depends on
  bool done = false;
  size_t alternatives = 0;  // if it is derived: the values of one node that it allows
};

// A condition on the id or on one property of an element, in a form that a search can use.
struct NodeTest {
  enum class Kind : uint8_t { kEqual, kIn, kLower, kUpper, kPrefix, kExists };
  Kind kind = Kind::kExists;  // every kind implies that the property exists
  std::string property;
  const Expr* value = nullptr;
  bool inclusive = false;
  bool text = false;    // of an id: as elementId() gives it
  std::set<int> needs;  // slots that `value` is computed from
  size_t conjunct = 0;
  // What else is known with kExists. `needs` covers the region, and the substring needs nothing.
  const Expr* substring = nullptr;
  Region region;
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
  PatternNode element;  // the conditions on a single relationship, with its only type as its label
  size_t left = 0;      // in Pattern::nodes
  size_t right = 0;
  size_t part = 0;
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
  // Set if what follows only counts equal rows: the slots of the pattern that it may read.
  std::optional<std::set<int>> counted_except;
};

// The pattern of one MATCH clause. Relationships must differ only within a clause.
struct PatternPart {
  std::vector<const PathPattern*> paths;
  const Expr* where = nullptr;
};

// With `derives`, it adds what a disjunction implies for a single node as a further condition.
Pattern DescribePattern(const std::vector<PatternPart>& parts, bool derives);
// Whether one relationship could match both hops, although it must not.
bool MayCollide(const PatternHop& a, const PatternHop& b);
// False only if the condition accepts properties of every type.
bool MayFail(const Expr& test);

// The slots an expression reads; false where only the planner of a subquery
// would know them.
bool AppendNeeds(const Expr& expr, std::set<int>& needs);
// False only if it certainly does not read the slot, not even in a subquery.
bool MayRead(const Expr& expr, int slot);
// Has it another value each time?
bool Draws(const Expr& expr);
// Whether it holds a pattern or a subquery, which a plan has to compute first.
bool NeedsPlan(const Expr& expr);
bool ReadsVariable(const Expr& expr);
// The direction of a hop as seen from one of its ends.
graph::Direction DirectionFrom(const RelationshipPattern& relationship, bool from_left);

inline constexpr double kRowsMax = 1e15;  // of an estimate

// How the nodes of a start point are found.
struct Access {
  const NodeTest* id = nullptr;
  std::string label;
  std::vector<std::string> properties;
  std::vector<const NodeTest*> equal;  // for the first properties; at most one is kIn
  const NodeTest* lower = nullptr;     // for the next property
  const NodeTest* upper = nullptr;
  const NodeTest* prefix = nullptr;
  const NodeTest* narrowing = nullptr;  // has a substring or a region for the only property
  bool indexed = false;
  bool unique = false;    // by an equality on each property of a uniqueness constraint
  bool of_image = false;  // the image is scanned instead, and only `found` is set
  double scanned = 0;     // nodes that one search reads in vain
  double found = 0;       // for each input row
};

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
std::vector<Step> ChooseOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                              const Statistics& statistics, bool optimize);
// The same for an image, by dynamic programming over the sets of hops. `budget` counts down the
// steps that a statement may compare; the order is greedy once it is used up.
std::vector<Step> ChooseImageOrder(const Pattern& pattern, const std::set<int>& bound, double rows,
                                   const Statistics& statistics, size_t* budget);

// Both orders use these.
inline constexpr double kAvoidedCost = kRowsMax * kRowsMax;
using SlotTest = absl::FunctionRef<bool(const std::set<int>& slots)>;  // whether all are bound
// The cheapest way to find a node on the shards, for `rows` rows.
Access BestAccess(const PatternNode& node, const std::string& label, double rows,
                  SlotTest are_bound, const Statistics& statistics, bool optimize);
// The label of the node that the fewest nodes have.
std::string RarestLabel(const PatternNode& node, const Statistics& statistics);
// For each node, whether the pattern must not begin with a scan for it.
std::vector<bool> ScansToAvoid(const Pattern& pattern, const std::set<int>& bound);
// The expected paths of a variable-length hop from one node.
double PathsOf(const RelationshipPattern& relationship, double first_degree, double degree);
// The values that an equality or IN allows.
double ItemsOf(const NodeTest& test);

}  // namespace graphdb::cypher
