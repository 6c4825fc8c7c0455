// PathSearchNode: the plan node that finds a few matches of a path pattern for each pair of end
// nodes, without listing the others.
//
// A breadth-first search (path_graph.h) finds *walks*, which may repeat a relationship, but a match
// is a *trail*, which may not. If one path is wanted, the search checks that a shortest walk is a
// trail. Otherwise, or if it is none, it lists trails by increasing length, with the distances of
// the walks as lower bounds (trail_finder.h).
//
// Whether any trail matches a pattern is NP-complete, so no method is both exact and always fast.
// Conditions on the whole path, and hops that compete for a few relationships, can take until the
// timeout.
//
// Immutable once planned; thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {

// How many paths or groups it chooses. Fails if its parameter is no positive integer.
absl::StatusOr<uint64_t> CountOf(const PathSelector& selector, const DatumMap& parameters);
std::string DescribeCount(const PathSelector& selector);

// All children but the first begin with `argument`. Child 0 stands for none in the members below.
struct PathSearchNode : PlanNode {
  // One hop of the pattern: `min` to `max` repetitions of a fixed pattern.
  struct Leg {
    const RelationshipPattern* hop = nullptr;
    uint64_t min = 1;
    uint64_t max = 1;
    std::vector<int> relationship_slots;  // of one repetition, in the order of the pattern
    int entry_slot = 0;
    int exit_slot = 0;
    size_t forward = 0;   // the child that matches one repetition from its entry
    size_t backward = 0;  // and from its exit
  };
  // A node of the pattern before, between or after the legs.
  struct Joint {
    int slot = 0;
    bool bound = false;
    size_t test = 0;  // the child that filters its nodes
  };
  // The length of the path must compare so with the value.
  struct LengthTest {
    Op op = Op::kEqual;
    const Expr* value = nullptr;
  };

  std::unique_ptr<Operator> Open(ExecutionContext& context) const override;
  void DeclareReads(DemandWalk& walk, Demand& demand) override;
  std::string Describe() const override;
  GraphAccess graph_access() const override { return {}; }

  // Both are in the order of the search, which begins at the bound node of joints[0].
  std::vector<Leg> legs;
  std::vector<Joint> joints;
  bool reversed = false;   // that order is from the right end of the pattern
  bool two_sided = false;  // the last joint is bound, and the legs have backward children
  bool finds_cycles = true;
  PathSelector selector;
  std::vector<LengthTest> lengths;
  size_t check = 0;  // the child that filters whole paths
  int argument = 0;
  int number_slot = 0;  // numbers the rows that a child is given
  std::vector<int> unlike;
  std::set<int> inner_slots;    // those that it may fill, except that of the last joint
  std::set<int> scratch_slots;  // those that only its children use
  std::vector<ExprPtr> owned;

  // Set by DeclareReads.
  std::set<int> built;      // the inner slots that are read
  Use use = Use::kNone;     // of the relationships
  bool first_only = false;  // one row for each input row is enough
};

}  // namespace graphdb::cypher
