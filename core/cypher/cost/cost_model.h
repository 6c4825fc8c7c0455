// CostModel: what the steps of a join order cost on one access path, the shards or an image. The
// search in order.cc is the same for both.
//
// One thread at a time.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/cypher/cost/order.h"

namespace graphdb::cypher {

// The beginning of an order.
struct PartialOrder {
  bool IsBound(int slot) const { return outer->contains(slot) || bound_at.contains(slot); }
  bool AreBound(const std::set<int>& slots) const {
    return std::ranges::all_of(slots, [this](int slot) { return IsBound(slot); });
  }
  double flow() const { return flows.back(); }
  double rank() const { return cost + flow(); }
  // A step that passes each row on.
  Step Unchanged(Step::Kind kind, size_t index) const;

  const std::set<int>* outer = nullptr;  // the slots that are bound before the pattern
  std::map<int, size_t> bound_at;        // the number of the step that has bound a slot, from 1 on
  std::vector<bool> reached;             // by node
  std::vector<bool> walked;              // by hop
  std::vector<bool> met;                 // an intersection has dropped the rows that this hop would
  double rows = 1;
  double cost = 0;
  std::vector<double> flows;  // before the first step, and after each
  std::vector<Step> steps;
};

class CostModel {
 public:
  virtual ~CostModel() = default;

  // These estimate a next step, or decline it. `beside` says that a hop could be taken instead, so
  // that the step makes a cartesian product by choice. Without it, Start does not decline.
  virtual std::optional<Step> Start(const PartialOrder& order, size_t node, bool beside) const = 0;
  virtual std::optional<Step> Seek(const PartialOrder& order, size_t hop, bool beside) const = 0;
  // It may decline one direction between two bound nodes.
  virtual std::optional<Step> Hop(const PartialOrder& order, size_t hop, bool from_left) const = 0;
  // Completes the estimates of a step that has just bound `slots` in `order`.
  virtual void Settle(const PartialOrder& order, const std::vector<int>& slots,
                      Step* step) const = 0;
};

// The arguments outlive the model.
std::unique_ptr<CostModel> NewShardCosts(const Pattern& pattern, const std::set<int>& bound,
                                         const Statistics& statistics, bool optimize);
std::unique_ptr<CostModel> NewImageCosts(const Pattern& pattern, const std::set<int>& bound,
                                         const Statistics& statistics);

// Both models use these.
inline constexpr double kAvoidedCost = kRowsMax * kRowsMax;
// Whether it is small enough for work that grows faster than its size.
bool IsSmall(const Pattern& pattern);
// For each node, whether the pattern must not begin with a scan for it.
std::vector<bool> ScansToAvoid(const Pattern& pattern, const std::set<int>& bound);
// The expected paths of a variable-length hop from one node.
double PathsOf(const RelationshipPattern& relationship, double first_degree, double degree);

}  // namespace graphdb::cypher
