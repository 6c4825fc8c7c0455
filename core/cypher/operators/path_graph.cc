#include "core/cypher/operators/path_graph.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/hops.h"

namespace graphdb::cypher {
namespace {

// Each number of repetitions that the states tell apart can cost one visit of every node.
constexpr Threshold kRepetitionsCounted{"path-counted-repetitions", 32};
// With its entries in the map, the queues and the tables of a TrailFinder.
constexpr size_t kPathStateBytes = 128;

uint8_t ExpandedBit(bool backward, bool joins) {
  return static_cast<uint8_t>(1 << ((backward ? 2 : 0) + (joins ? 1 : 0)));
}

uint64_t LengthOfRepetitions(const PathSearchNode::Leg& leg, uint64_t repetitions) {
  return std::min(repetitions, kNoLength) * leg.relationship_slots.size();
}

}  // namespace

std::optional<PathBounds> PathBounds::Of(const PathSearchNode& plan, uint64_t least,
                                         uint64_t most) {
  const auto is_loose = [](const PathSearchNode::Leg& leg) {
    return leg.min != leg.max || leg.max > kRepetitionsCounted();
  };
  // The length of a path tells how often its only loose leg is repeated.
  const bool one_loose = std::count_if(plan.legs.begin(), plan.legs.end(), is_loose) == 1;
  uint64_t shortest = 0;
  uint64_t longest = 0;
  for (const PathSearchNode::Leg& leg : plan.legs) {
    if (leg.min > leg.max) return std::nullopt;
    shortest += LengthOfRepetitions(leg, leg.min);
    longest += LengthOfRepetitions(leg, leg.max);
  }
  PathBounds bounds;
  bounds.least = std::max(least, shortest);
  bounds.most = std::min({most, longest, kNoLength - 1});
  if (bounds.least > bounds.most) return std::nullopt;
  for (const PathSearchNode::Leg& leg : plan.legs) {
    Leg& own = bounds.legs.emplace_back(Leg{.min = leg.min, .max = leg.max});
    const bool by_length = one_loose && is_loose(leg);
    const uint64_t width = leg.relationship_slots.size();
    if (by_length) own.min += (bounds.least - shortest + width - 1) / width;
    own.saturates = by_length || own.max > kRepetitionsCounted();
    own.counted = static_cast<uint32_t>(
        own.saturates ? std::min<uint64_t>(own.min, kRepetitionsCounted()) : own.max);
    if (own.saturates && !by_length && (own.min > own.counted || own.max != UINT64_MAX)) {
      bounds.exact = false;
    }
  }
  return bounds;
}

PathGraph::PathGraph(ExecutionContext& context, const PathSearchNode& plan, const Datum* row,
                     const PathBounds& bounds, Keeps keeps)
    : context_(context), plan_(plan), row_(row), bounds_(bounds), keeps_(keeps), charge_(context) {
  Label(Intern(row[plan.joints.front().slot].node()->node.id, {0, 0}), false, 0);
  if (!plan.two_sided) return;
  Label(Intern(row[plan.joints.back().slot].node()->node.id, {plan.legs.size(), 0}), true, 0);
}

bool PathGraph::MayStandAt(size_t joint, ElementId node) const {
  const PathSearchNode::Joint& at = plan_.joints[joint];
  return !at.bound || row_[at.slot].node()->node.id == node;
}

// Whether only a joint could enter or leave the state, and that joint is bound to another node.
bool PathGraph::IsDeadEnd(ElementId node, Place place) const {
  const auto [leg, repetitions] = place;
  if (leg == plan_.legs.size()) return false;
  const PathBounds::Leg& bounds = bounds_.legs[leg];
  if (repetitions == 0 && bounds.counted > 0) return !MayStandAt(leg, node);
  return repetitions == bounds.counted && !bounds.saturates && !MayStandAt(leg + 1, node);
}

uint32_t PathGraph::Intern(ElementId node, Place place) {
  uint32_t& known = indexes_[KeyOf(node, place)];  // the index plus 1
  if (known == 0) {
    states_.push_back({.node = node, .leg = place.first, .repetitions = place.second});
    known = static_cast<uint32_t>(states_.size());
  }
  return known - 1;
}

uint32_t PathGraph::FindFinal(ElementId node) const {
  const uint32_t* known = indexes_.Find(KeyOf(node, {plan_.legs.size(), 0}));
  return known == nullptr ? kNoIndex : *known - 1;
}

void PathGraph::Label(uint32_t index, bool backward, uint64_t distance) {
  State& at = states_[index];
  at.distance[backward] = static_cast<uint32_t>(distance);
  if (distance + at.distance[!backward] < meeting_length_) {
    meeting_length_ = distance + at.distance[!backward];
    meeting_ = index;
  }
  Queue& queue = queues_[backward];
  if (at.leg == plan_.legs.size()) {
    (backward ? queue[2 * distance] : targets_).push_back(index);
    return;
  }
  const PathBounds::Leg& leg = bounds_.legs[at.leg];
  const bool joins = backward ? at.repetitions == 0 && at.leg > 0
                              : at.repetitions >= std::min<uint64_t>(leg.min, leg.counted);
  if (joins && MayStandAt(backward ? at.leg : at.leg + 1, at.node)) {
    queue[2 * distance].push_back(index);
  }
  const bool repeats = (backward ? at.repetitions > 0 : at.repetitions < leg.counted) ||
                       (leg.saturates && at.repetitions == leg.counted);
  if (repeats && distance + plan_.legs[at.leg].relationship_slots.size() <= bounds_.most) {
    queue[2 * distance + 1].push_back(index);
  }
}

PathGraph::Step PathGraph::BeginStep() {
  const auto cost = [](const Queue& queue) {
    return queue.begin()->first % 2 == 0 ? 0 : queue.begin()->second.size();
  };
  ++steps_;
  least_unseen_ = covered();
  backward_ = plan_.two_sided && cost(queues_[1]) < cost(queues_[0]);
  auto first = queues_[backward_].extract(queues_[backward_].begin());
  Step step{backward_, first.key() % 2 == 0, std::move(first.mapped())};
  // A state is queued again if a shorter walk reaches it.
  const uint8_t bit = ExpandedBit(step.backward, step.joins);
  std::erase_if(step.states, [&](uint32_t i) { return (states_[i].expanded & bit) != 0; });
  for (const uint32_t i : step.states) states_[i].expanded |= bit;
  return step;
}

void PathGraph::Join(uint32_t from) {
  const ElementId node = states_[from].node;
  const uint32_t leg = states_[from].leg;
  if (!backward_) return Link(from, node, {leg + 1, 0}, {});
  const PathBounds::Leg& before = bounds_.legs[leg - 1];
  for (uint64_t i = std::min<uint64_t>(before.min, before.counted); i <= before.counted; ++i) {
    Link(from, node, {leg - 1, i}, {});
  }
}

void PathGraph::Repeat(uint32_t from, ElementId other,
                       absl::Span<const PathRelationship> relationships) {
  for (const PathRelationship& relationship : relationships) {
    if (UsedBefore(row_, plan_.unlike, relationship.id)) return;
  }
  const uint32_t leg = states_[from].leg;
  const uint32_t repetitions = states_[from].repetitions;
  const PathBounds::Leg& bounds = bounds_.legs[leg];
  if (bounds.saturates && repetitions == bounds.counted) {
    Link(from, other, {leg, repetitions}, relationships);
  }
  if (backward_ ? repetitions > 0 : repetitions < bounds.counted) {
    Link(from, other, {leg, backward_ ? repetitions - 1 : repetitions + 1}, relationships);
  }
}

void PathGraph::Link(uint32_t from, ElementId node, Place place,
                     absl::Span<const PathRelationship> over) {
  if (IsDeadEnd(node, place)) return;
  const uint32_t to = Intern(node, place);
  const uint64_t distance = states_[from].distance[backward_] + over.size();
  const bool nearer = distance < states_[to].distance[backward_];
  if (nearer) Label(to, backward_, distance);
  if (lean() && !nearer) return;
  if (!GRAPHDB_MUTANT("query.path-arcs-once")) {
    const uint8_t by_other_side = ExpandedBit(!backward_, over.empty());
    if (!lean() && (states_[to].expanded & by_other_side) != 0) return;
  }
  const auto index = static_cast<uint32_t>(arcs_.size());
  if (nearer) states_[to].nearest_arc[backward_] = index;
  Arc& made = arcs_.emplace_back();
  made.tail = backward_ ? to : from;
  made.head = backward_ ? from : to;
  made.next_in = std::exchange(states_[made.head].first_in, index);
  made.next_out = std::exchange(states_[made.tail].first_out, index);
  made.first_relationship = static_cast<uint32_t>(relationships_.size());
  made.length = static_cast<uint32_t>(over.size());
  for (const PathRelationship& relationship : over) {
    relationships_.push_back(relationship);
    if (relationship.record != nullptr) record_bytes_ += context_.BytesOf(relationship.record);
  }
}

absl::Status PathGraph::Charge() {
  return charge_.Reach(states_.size() * kPathStateBytes + arcs_.capacity() * sizeof(Arc) +
                       relationships_.capacity() * sizeof(PathRelationship) + record_bytes_);
}

// The least length of a walk with an arc that neither side has followed.
uint64_t PathGraph::covered() const {
  if (queues_[0].empty() || (plan_.two_sided && queues_[1].empty())) return kNoLength;
  const uint64_t forward = queues_[0].begin()->first;
  const uint64_t backward = plan_.two_sided ? queues_[1].begin()->first : 0;
  return std::min(forward / 2 + backward / 2 + 1, (forward + 1) / 2 + (backward + 1) / 2);
}

size_t PathGraph::targets() const {
  if (!plan_.two_sided) return targets_.size();
  return (has_met() || meeting_length_ < covered()) && meeting_length_ <= bounds_.most ? 1 : 0;
}

uint64_t PathGraph::DistanceOf(uint32_t final_state) const {
  return plan_.two_sided ? meeting_length_ : states_[final_state].distance[0];
}

std::vector<uint32_t> PathGraph::ShortestWalk(uint32_t final_state) const {
  const uint32_t middle = plan_.two_sided ? meeting_ : final_state;
  std::vector<uint32_t> walk;
  for (uint32_t at = middle; at != final_state; at = arcs_[walk.back()].head) {
    walk.push_back(states_[at].nearest_arc[1]);
  }
  std::reverse(walk.begin(), walk.end());
  for (uint32_t at = middle; at != kSource; at = arcs_[walk.back()].tail) {
    walk.push_back(states_[at].nearest_arc[0]);
  }
  return walk;
}

}  // namespace graphdb::cypher
