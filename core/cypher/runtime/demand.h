// Demand: what the later operators of a plan read of its rows. A DemandWalk carries it from the
// result to the leaves, and each plan node on the way changes it in PlanNode::DeclareReads.
//
// Invariants:
//   1. A slot that no later node declares may be left null or dropped.
//   2. A node receives rows with weights only if it sets Demand::weights itself.
//
// One thread at a time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

class PlanNode;

// How much of a relationship, a list of relationships or a path the later operators read.
enum class Use : uint8_t {
  kNone,      // the slot stays null
  kPresence,  // only whether it is null: the slot may hold true instead
  kIdentity,  // only to exclude it from other hops: the slot holds ids as integers
  kShape,     // everything but the properties of relationships
  kFull,
};

// What the operators after a point of the plan need of its rows.
struct Demand {
  std::map<int, Use> slots;
  bool counts = true;    // false: it does not matter how often a row occurs
  bool weights = false;  // equal rows may come as one with a weight

  void Add(int slot, Use use) {
    if (slot != kNoSlot && use != Use::kNone) slots[slot] = std::max(slots[slot], use);
  }
  void AddAll(const std::vector<int>& several, Use use) {
    for (const int slot : several) Add(slot, use);
  }
  void AddFirst(size_t count, Use use) {
    for (size_t slot = 0; slot < count; ++slot) Add(static_cast<int>(slot), use);
  }
  // For the operator that fills the slot.
  Use Take(int slot) {
    const auto entry = slots.extract(slot);
    return entry.empty() ? Use::kNone : entry.mapped();
  }
};

class DemandWalk {
 public:
  DemandWalk(bool writes, bool of_image) : writes_(writes), of_image_(of_image) {}

  // Visits `plan`, of whose rows `demand` is needed, and then each first child below it.
  void Walk(PlanNode& plan, Demand demand);

  // The remaining methods are for the node that is being visited.

  // Adds what an expression reads. It may be null. `use` is what is read of its value.
  void Read(const Expr* expr, Demand& demand, Use use = Use::kFull);
  void ReadAll(const std::vector<const Expr*>& exprs, Demand& demand);

  // Walks the second child of `node`, and adds to `outer` what that reads of its argument.
  void WalkInner(PlanNode& node, int argument, Demand inner, Demand& outer);
  // Adds to `outer` what the inner plans that have been walked read of `argument`.
  void TakeArgument(int argument, Demand& outer);
  // Passes `demand` from the leaf of an inner plan to the WalkInner for `argument`.
  void ReadArgument(int argument, const Demand& demand);
  // Walks all children of `node` alike, in place of only the first.
  void WalkChildren(PlanNode& node, const Demand& demand);

  bool writes() const { return writes_; }
  bool of_image() const { return of_image_; }
  // Whether the node may give rows with weights.
  bool may_weigh() const { return visit_.may_weigh; }
  // Whether it matters how often a row occurs.
  bool Counts(const Demand& demand) const { return demand.counts || draws_; }

 private:
  struct NodeVisit {
    bool may_weigh = false;
    bool children_walked = false;
  };

  const bool writes_;
  const bool of_image_;
  NodeVisit visit_;
  bool draws_ = false;  // a later operator draws a random number for each row
  std::map<int, Demand> arguments_;
};

}  // namespace graphdb::cypher
