// What the planner knows about one pattern: its nodes, its hops and their conditions.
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

// An OR in which each branch has conditions on the properties of one node, and none can fail.
struct Disjunction {
  std::vector<const Expr*> branches;
  std::vector<std::vector<NodeTest>> tests;  // of each branch; their `conjunct` has no meaning
  std::set<int> needs;                       // besides the node
};

struct PatternNode {
  int slot = kNoSlot;
  std::vector<std::string> labels;
  std::vector<NodeTest> dynamic_labels;  // the arguments of $(), as `value` and `needs`
  std::vector<NodeTest> ids;
  std::vector<NodeTest> tests;
  std::vector<Disjunction> disjunctions;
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
  // Its operators are opened only once, and on one snapshot. On the shards, a hash join needs that.
  bool opened_once = false;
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

using SlotTest = absl::FunctionRef<bool(const std::set<int>& slots)>;  // whether all are bound

// How a hash join can use the open conditions on the node in a slot.
struct JoinConditions {
  struct Key {
    const Expr* of_node = nullptr;
    const Expr* of_row = nullptr;
  };
  std::vector<size_t> own;  // the conjuncts that read nothing but the node
  std::vector<Key> keys;
};
JoinConditions JoinConditionsOf(const Pattern& pattern, int slot, SlotTest are_bound);

inline constexpr double kRowsMax = 1e15;  // of an estimate

}  // namespace graphdb::cypher
