// What tells the matches of a pattern among the walks of a PathGraph: those that repeat no
// relationship and keep the bounds of all legs. A walk is its arcs, from the final state backwards.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/lookup_map.h"
#include "core/cypher/operators/path_graph.h"
#include "core/cypher/operators/path_reader.h"

namespace graphdb::cypher {

bool IsMatch(const PathGraph& graph, const std::vector<uint32_t>& walk);

// Tells whether the shortest walks of a one-sided lean graph repeat a relationship. The walks form
// a tree, so it usually looks at each arc only once.
class TreeTrails {
 public:
  TreeTrails(ExecutionContext& context, const PathGraph& graph) : graph_(graph), charge_(context) {}

  // Adds the number of arcs that it has looked at to `work`.
  absl::StatusOr<bool> IsTrail(uint32_t final_state, size_t* work);

 private:
  enum class Verdict : uint8_t { kUnknown, kTrail, kRepeats };

  bool Repeats(const PathGraph::Arc& last, RelationshipId id, size_t* work);

  const PathGraph& graph_;
  std::vector<Verdict> verdicts_;  // by state
  // For a relationship, the least distance at which an arc that has been looked at ends with it.
  LookupMap<uint64_t, uint32_t> earliest_;
  MemoryCharge charge_;
};

// Lists the matches that end at one node by increasing length, and extends a full graph as needed.
//
// It goes depth first from the final state, and follows only arcs from which the source is near
// enough. If that finds nothing for as long as a pass over the graph takes, it measures the
// distances again without the relationships that are in its way, and leaves the dead end.
class TrailFinder {
 public:
  TrailFinder(ExecutionContext& context, PathReader& reader, PathGraph& graph)
      : context_(context), reader_(reader), graph_(graph), charge_(context) {}

  // No match that ends at `node` is shorter than `least`.
  void Aim(ElementId node, uint64_t least);
  // Begins the next length that a match may have. False if there is none.
  txn::AsyncOr<bool> NextLength();
  // Moves to the next match of that length. False if there is none.
  txn::AsyncOr<bool> NextMatch();
  std::vector<uint32_t> walk() const;

 private:
  struct Frame {
    uint32_t state = 0;
    uint32_t arc = kNoIndex;   // from this state to that of the frame before
    uint32_t next = kNoIndex;  // the arc to try next
    uint64_t length = 0;
    uint64_t repetitions = 0;     // of the state's leg
    uint64_t longer = kNoLength;  // the least length of the walks that were too long
  };
  using Avoids = std::function<bool(RelationshipId)>;

  Task<absl::Status> Cover(uint64_t length);
  // The distances from the source, by state.
  txn::AsyncOr<std::vector<uint32_t>> Measure(Avoids avoids);
  uint64_t DistanceOf(uint32_t state) const;
  uint64_t LeastBefore(uint32_t arc) const;
  // Tries one arc, and returns whether it has completed a match.
  bool TryNext();
  bool IsFree(const PathGraph::Arc& arc);
  void Pop();
  Task<absl::Status> TightenSuspect();
  Task<absl::Status> LeaveDeadEnd();

  ExecutionContext& context_;
  PathReader& reader_;
  PathGraph& graph_;
  ElementId target_;
  uint64_t length_ = 0;
  uint64_t next_length_ = 0;
  std::vector<Frame> stack_;
  LookupMap<uint64_t, size_t> used_;  // the relationships of the stack, with their frames
  size_t fruitless_ = 0;              // arcs tried since the last match

  // What is known about the graph as it was after so many steps.
  struct Knowledge {
    uint64_t steps = UINT64_MAX;
    std::vector<uint32_t> distances;  // if it is empty, those of the graph hold
    // For an arc, the distance of its tail without its own relationships.
    LookupMap<uint32_t, uint32_t> least_before;
    LookupMap<uint32_t, size_t> conflicts;  // how often the relationships of an arc were in the way
    uint32_t suspect = kNoIndex;            // the arc with the most
  };
  Knowledge known_;
  MemoryCharge charge_;
};

}  // namespace graphdb::cypher
