// TrailSearch: enumerates the trails of a variable-length pattern, that is, the paths that repeat
// no relationship.
//
// It goes depth first over groups of up to a batch of trails. One read therefore serves many
// trails, and memory grows with their length but not with their number. If both ends are known, it
// also measures distances from the far end, and drops a trail that cannot arrive in time.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/cypher/operators/hops.h"

namespace graphdb::cypher {

// What one input row asks of a variable-length pattern.
struct TrailStart {
  Datum* row = nullptr;
  ElementId from;
  ElementId to;      // with VarExpandNode::into
  Datum properties;  // a map, if the pattern has one
};

// Leaves out the rows in which an end is null.
txn::AsyncOr<std::vector<TrailStart>> StartsOf(ExecutionContext& context, const VarExpandNode& plan,
                                               Batch& rows);
// Whether the pattern admits this relationship, whatever the trail before it.
bool Admits(const VarExpandNode& plan, const TrailStart& start, const Edge& edge);

// The relationships that a pattern follows, from either end.
struct TwoWays {
  TwoWays(ExecutionContext& context, const VarExpandNode& plan, Use backward_use);

  Adjacency forward;
  Adjacency backward;
};

class TrailSearch {
 public:
  // The arguments outlive it.
  TrailSearch(ExecutionContext& context, const VarExpandNode& plan, TwoWays& ways,
              const std::vector<TrailStart>& starts, uint64_t length_max);

  // Moves to the next group, whose trails have the same length. False if there is none.
  txn::AsyncOr<bool> Advance();

  size_t length() const { return levels_.size() - 1; }
  size_t size() const { return levels_.back().trails.size(); }
  const TrailStart& start(size_t i) const { return starts_[levels_.back().trails[i].start]; }
  ElementId end(size_t i) const { return levels_.back().trails[i].edge.other; }
  // From the start to the end.
  std::vector<const Edge*> edges(size_t i) const;
  // After the search: false if a greater length_max would not have found more.
  bool was_cut() const { return cut_; }

 private:
  struct Trail {
    uint32_t start = 0;
    uint32_t before = 0;  // in the level above
    Edge edge;            // the last one
  };
  struct Level {
    Level(ExecutionContext& context, std::vector<Trail> group)
        : trails(std::move(group)), charge(context) {}
    std::vector<Trail> trails;
    std::optional<EdgeWalk> walk;
    MemoryCharge charge;
  };
  using TargetAndNode = std::pair<ElementId, ElementId>;

  absl::Status Push(std::vector<Trail> trails);
  txn::AsyncOr<std::vector<Trail>> Extend();
  bool Fits(size_t trail, const Edge& edge);
  bool CanArrive(const TrailStart& start, ElementId node, uint64_t hops_left);
  bool ShouldMeasure() const;
  Task<absl::Status> MeasureFurther();

  ExecutionContext& context_;
  const VarExpandNode& plan_;
  TwoWays& ways_;
  const std::vector<TrailStart>& starts_;
  const uint64_t length_max_;
  std::deque<Level> levels_;
  size_t level_bytes_ = 0;
  uint64_t trails_made_ = 0;
  bool cut_ = false;

  // It has every node within measured_ hops of a target, and all that reach one once the frontier
  // is empty.
  LookupMap<TargetAndNode, uint64_t> distances_;
  std::vector<TargetAndNode> frontier_;
  uint64_t measured_ = 0;
  MemoryCharge distances_charge_;
};

}  // namespace graphdb::cypher
