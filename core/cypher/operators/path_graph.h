// PathGraph: the part of the graph that a path pattern can traverse for one input row, as far as a
// breadth-first search has explored it.
//
// A state is a node together with a place in the pattern: a leg, and the number of its repetitions
// so far. An arc is either one repetition or the joint between two legs. A walk from the source to
// a final state is a match, unless it repeats a relationship or breaks a bound that is too large to
// be counted. The search runs from the source, and from the target too if the plan is two-sided.
//
// The class reads nothing. BeginStep names the states to expand, and PathReader reports their arcs.
//
// Invariants, between steps:
//   1. A full graph has each arc of every walk that is shorter than covered(), exactly once.
//   2. A lean graph has only one shortest walk to each state.
//
// One thread at a time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "core/base/lookup_map.h"
#include "core/cypher/operators/path_search.h"

namespace graphdb::cypher {

inline constexpr uint32_t kNoIndex = UINT32_MAX;
inline constexpr uint64_t kNoLength = UINT32_MAX;  // longer than any path

// The bounds of a pattern for one row.
struct PathBounds {
  struct Leg {
    uint64_t min = 0;
    uint64_t max = 0;
    uint32_t counted = 0;    // the highest number of repetitions that a state has
    bool saturates = false;  // that number also stands for all higher ones
  };

  // Unset if no path can have a length from `least` to `most`.
  static std::optional<PathBounds> Of(const PathSearchNode& plan, uint64_t least, uint64_t most);

  std::vector<Leg> legs;
  uint64_t least = 0;  // relationships in a path
  uint64_t most = 0;
  bool exact = true;  // a walk of such a length keeps the bounds of all legs
};

struct PathRelationship {
  RelationshipId id;
  image::Number number = image::kNoNumber;
  RelationshipRef record;  // null if the image has it, or if nothing reads it
};

class PathGraph {
 public:
  enum class Keeps : uint8_t { kLean, kFull };
  struct State {
    ElementId node;
    uint32_t leg = 0;  // the number of legs in a final state
    uint32_t repetitions = 0;
    uint32_t first_in = kNoIndex;
    uint32_t first_out = kNoIndex;
    // Both from the source, and from the target.
    std::array<uint32_t, 2> distance = {kNoLength, kNoLength};
    std::array<uint32_t, 2> nearest_arc = {kNoIndex, kNoIndex};
    uint8_t expanded = 0;  // a bit for each side and kind of arc
  };
  struct Arc {
    uint32_t tail = 0;
    uint32_t head = 0;
    uint32_t next_in = kNoIndex;
    uint32_t next_out = kNoIndex;
    uint32_t first_relationship = 0;
    uint32_t length = 0;  // 0 for a joint
  };
  struct Step {
    bool backward = false;
    bool joins = false;  // it follows joints instead of repetitions
    std::vector<uint32_t> states;
  };
  static constexpr uint32_t kSource = 0;

  // `row` and `bounds` outlive it. The row has a node for each bound joint.
  PathGraph(ExecutionContext& context, const PathSearchNode& plan, const Datum* row,
            const PathBounds& bounds, Keeps keeps);

  // Requires !complete().
  Step BeginStep();
  // Both add the arcs of a state of the current step.
  void Join(uint32_t from);
  void Repeat(uint32_t from, ElementId other, absl::Span<const PathRelationship> relationships);
  // Accounts for what has been added.
  absl::Status Charge();

  uint64_t covered() const;
  bool complete() const { return covered() > bounds_.most; }
  // Whether the two sides of a lean graph have met on a shortest walk. The rest of the current step
  // may then be left out, and no further step may follow.
  bool has_met() const { return lean() && meeting_length_ <= least_unseen_; }
  // The final states whose distance is known, nearest first.
  size_t targets() const;
  uint32_t target(size_t i) const { return plan_.two_sided ? kTarget : targets_[i]; }
  uint64_t DistanceOf(uint32_t final_state) const;
  // The arcs of one shortest walk, from the final state back to the source.
  std::vector<uint32_t> ShortestWalk(uint32_t final_state) const;
  uint32_t FindFinal(ElementId node) const;

  const PathSearchNode& plan() const { return plan_; }
  const Datum* row() const { return row_; }
  const PathBounds& bounds() const { return bounds_; }
  bool lean() const { return keeps_ == Keeps::kLean; }
  const State& state(uint32_t i) const { return states_[i]; }
  const Arc& arc(uint32_t i) const { return arcs_[i]; }
  absl::Span<const PathRelationship> RelationshipsOf(const Arc& of) const {
    return {relationships_.data() + of.first_relationship, of.length};
  }
  size_t states() const { return states_.size(); }
  size_t size() const { return states_.size() + arcs_.size(); }
  size_t bytes() const { return charge_.bytes(); }
  uint64_t steps() const { return steps_; }

 private:
  static constexpr uint32_t kTarget = 1;        // if the plan is two-sided
  using Place = std::pair<uint32_t, uint32_t>;  // a leg and its repetitions
  // The states to expand, by twice their distance, plus 1 for repetitions.
  using Queue = std::map<uint64_t, std::vector<uint32_t>>;

  static std::pair<ElementId, uint64_t> KeyOf(ElementId node, Place place) {
    return {node, uint64_t{place.first} << 32 | place.second};
  }
  bool MayStandAt(size_t joint, ElementId node) const;
  bool IsDeadEnd(ElementId node, Place place) const;
  uint32_t Intern(ElementId node, Place place);
  void Label(uint32_t index, bool backward, uint64_t distance);
  void Link(uint32_t from, ElementId node, Place place, absl::Span<const PathRelationship> over);

  ExecutionContext& context_;
  const PathSearchNode& plan_;
  const Datum* const row_;
  const PathBounds& bounds_;
  const Keeps keeps_;
  LookupMap<std::pair<ElementId, uint64_t>, uint32_t> indexes_;
  std::vector<State> states_;
  std::vector<Arc> arcs_;
  std::vector<PathRelationship> relationships_;
  std::array<Queue, 2> queues_;
  bool backward_ = false;  // of the current step
  uint64_t steps_ = 0;
  std::vector<uint32_t> targets_;
  uint32_t meeting_ = kNoIndex;  // the state in which the two sides have met on the shortest walk
  uint64_t meeting_length_ = kNoLength;
  uint64_t least_unseen_ = 0;  // covered() before the current step
  size_t record_bytes_ = 0;
  MemoryCharge charge_;
};

}  // namespace graphdb::cypher
