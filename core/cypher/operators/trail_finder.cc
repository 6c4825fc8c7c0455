#include "core/cypher/operators/trail_finder.h"

#include <algorithm>
#include <queue>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

// The arcs that are tried in vain before the distances are measured again, in hundredths of the
// size of the graph.
constexpr Threshold kFruitlessPercent{"path-fruitless-percent", 400};
constexpr size_t kArcsPerPause = 512;
constexpr size_t kTableEntryBytes = 32;

bool RepeatsRelationship(const PathGraph& graph, const std::vector<uint32_t>& walk) {
  LookupMap<uint64_t, bool> used;
  for (const uint32_t index : walk) {
    for (const PathRelationship& relationship : graph.RelationshipsOf(graph.arc(index))) {
      if (!used.Insert(relationship.id.value(), true)) return true;
    }
  }
  return false;
}

}  // namespace

bool IsMatch(const PathGraph& graph, const std::vector<uint32_t>& walk) {
  if (!GRAPHDB_MUTANT("query.path-first-walk")) {
    if (RepeatsRelationship(graph, walk)) return false;
  }
  const std::vector<PathBounds::Leg>& legs = graph.bounds().legs;
  std::vector<uint64_t> repetitions(legs.size());
  uint64_t length = 0;
  for (const uint32_t index : walk) {
    const PathGraph::Arc& arc = graph.arc(index);
    length += arc.length;
    if (arc.length > 0) ++repetitions[graph.state(arc.tail).leg];
  }
  for (size_t i = 0; i < legs.size(); ++i) {
    if (repetitions[i] < legs[i].min || repetitions[i] > legs[i].max) return false;
  }
  return length >= graph.bounds().least;
}

absl::StatusOr<bool> TreeTrails::IsTrail(uint32_t final_state, size_t* work) {
  verdicts_.resize(graph_.states());
  verdicts_[PathGraph::kSource] = Verdict::kTrail;
  std::vector<const PathGraph::Arc*> open;
  for (uint32_t at = final_state; verdicts_[at] == Verdict::kUnknown; at = open.back()->tail) {
    open.push_back(&graph_.arc(graph_.state(at).nearest_arc[0]));
  }
  *work += open.size();
  for (; !open.empty(); open.pop_back()) {
    const PathGraph::Arc& arc = *open.back();
    bool repeats = verdicts_[arc.tail] == Verdict::kRepeats;
    for (const PathRelationship& relationship : graph_.RelationshipsOf(arc)) {
      if (repeats) break;
      if (!GRAPHDB_MUTANT("query.path-tree-trails")) repeats = Repeats(arc, relationship.id, work);
    }
    verdicts_[arc.head] = repeats ? Verdict::kRepeats : Verdict::kTrail;
  }
  GRAPHDB_RETURN_IF_ERROR(charge_.Reach(earliest_.size() * kTableEntryBytes));
  return verdicts_[final_state] == Verdict::kTrail;
}

bool TreeTrails::Repeats(const PathGraph::Arc& last, RelationshipId id, size_t* work) {
  const uint32_t distance = graph_.state(last.head).distance[0];
  if (earliest_.Insert(id.value(), distance)) return false;
  uint32_t& earliest = earliest_[id.value()];
  earliest = std::min(earliest, distance);
  for (uint32_t at = last.tail; graph_.state(at).distance[0] >= earliest; ++*work) {
    const PathGraph::Arc& arc = graph_.arc(graph_.state(at).nearest_arc[0]);
    for (const PathRelationship& relationship : graph_.RelationshipsOf(arc)) {
      if (relationship.id == id) return true;
    }
    at = arc.tail;
  }
  return false;
}

void TrailFinder::Aim(ElementId node, uint64_t least) {
  while (!stack_.empty()) Pop();
  target_ = node;
  next_length_ = std::max(least, graph_.bounds().least);
}

// The graph at least doubles, so that it is measured only a few times.
Task<absl::Status> TrailFinder::Cover(uint64_t length) {
  const size_t enough = graph_.covered() <= length ? 2 * graph_.size() : 0;
  while (!graph_.complete() && (graph_.covered() <= length || graph_.size() < enough)) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await reader_.Advance(graph_));
  }
  if (known_.steps == graph_.steps()) co_return absl::OkStatus();
  known_ = Knowledge();
  known_.steps = graph_.steps();
  if (!graph_.plan().two_sided) co_return absl::OkStatus();
  GRAPHDB_CO_ASSIGN_OR_RETURN(known_.distances, co_await Measure(nullptr));
  co_return absl::OkStatus();
}

txn::AsyncOr<std::vector<uint32_t>> TrailFinder::Measure(Avoids avoids) {
  using Entry = std::pair<uint64_t, uint32_t>;  // a distance and a state
  const auto is_avoided = [&avoids](const PathRelationship& one) { return avoids(one.id); };
  std::vector<uint32_t> distances(graph_.states(), kNoLength);
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> queue;
  distances[PathGraph::kSource] = 0;
  queue.emplace(0, PathGraph::kSource);
  for (size_t work = 0; !queue.empty();) {
    const Entry nearest = queue.top();
    queue.pop();
    if (nearest.first > distances[nearest.second]) continue;
    for (uint32_t i = graph_.state(nearest.second).first_out; i != kNoIndex;
         i = graph_.arc(i).next_out) {
      if (++work % kArcsPerPause == 0) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(kArcsPerPause));
      }
      const PathGraph::Arc& arc = graph_.arc(i);
      const uint64_t distance = std::max(nearest.first, LeastBefore(i)) + arc.length;
      if (distance >= distances[arc.head]) continue;
      if (avoids && std::ranges::any_of(graph_.RelationshipsOf(arc), is_avoided)) continue;
      distances[arc.head] = static_cast<uint32_t>(distance);
      queue.emplace(distance, arc.head);
    }
  }
  co_return distances;
}

uint64_t TrailFinder::DistanceOf(uint32_t state) const {
  return known_.distances.empty() ? graph_.state(state).distance[0] : known_.distances[state];
}

uint64_t TrailFinder::LeastBefore(uint32_t arc) const {
  const uint32_t* least = known_.least_before.empty() ? nullptr : known_.least_before.Find(arc);
  return least == nullptr ? 0 : *least;
}

txn::AsyncOr<bool> TrailFinder::NextLength() {
  while (next_length_ <= graph_.bounds().most) {
    length_ = next_length_;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Cover(length_));
    const uint32_t final_state = graph_.FindFinal(target_);
    const uint64_t distance = final_state == kNoIndex ? kNoLength : DistanceOf(final_state);
    // A walk that the graph does not have yet is at least so long.
    next_length_ = graph_.covered();
    if (distance <= length_) {
      stack_.push_back({.state = final_state, .next = graph_.state(final_state).first_in});
      co_return true;
    }
    next_length_ = std::min(next_length_, distance);
  }
  co_return false;
}

txn::AsyncOr<bool> TrailFinder::NextMatch() {
  while (!stack_.empty()) {
    const size_t patience = 1 + graph_.size() * kFruitlessPercent() / 100;
    bool found = false;
    size_t tried = 0;
    for (; !found && !stack_.empty() && tried < std::min(kArcsPerPause, patience); ++tried) {
      found = TryNext();
    }
    const size_t entries = used_.size() + known_.conflicts.size() + known_.least_before.size();
    GRAPHDB_CO_RETURN_IF_ERROR(
        charge_.Reach(stack_.capacity() * sizeof(Frame) + entries * kTableEntryBytes));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(tried));
    fruitless_ = found ? 0 : fruitless_ + tried;
    if (found) co_return true;
    if (fruitless_ < patience || stack_.empty()) continue;
    fruitless_ = 0;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await TightenSuspect());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await LeaveDeadEnd());
  }
  co_return false;
}

bool TrailFinder::TryNext() {
  Frame& top = stack_.back();
  if (top.next == kNoIndex) {
    Pop();
    return false;
  }
  const uint32_t index = top.next;
  const PathGraph::Arc& arc = graph_.arc(index);
  top.next = arc.next_in;
  const std::vector<PathBounds::Leg>& legs = graph_.bounds().legs;
  const uint32_t leg = graph_.state(top.state).leg;
  const bool in_bounds = arc.length > 0 ? top.repetitions < legs[leg].max
                                        : leg == legs.size() || top.repetitions >= legs[leg].min;
  if (!in_bounds || !IsFree(arc)) return false;
  const uint64_t length = top.length + arc.length;
  const uint64_t least = length + std::max(DistanceOf(arc.tail), LeastBefore(index));
  if (least > length_) {
    if (!GRAPHDB_MUTANT("query.path-next-length")) top.longer = std::min(top.longer, least);
    return false;
  }
  const uint64_t repetitions = arc.length > 0 ? top.repetitions + 1 : 0;
  for (const PathRelationship& relationship : graph_.RelationshipsOf(arc)) {
    used_.Insert(relationship.id.value(), stack_.size());
  }
  stack_.push_back({arc.tail, index, graph_.state(arc.tail).first_in, length, repetitions});
  return arc.tail == PathGraph::kSource && length == length_ && repetitions >= legs[0].min;
}

bool TrailFinder::IsFree(const PathGraph::Arc& arc) {
  for (const PathRelationship& relationship : graph_.RelationshipsOf(arc)) {
    const size_t* frame = used_.Find(relationship.id.value());
    if (frame == nullptr) continue;
    const uint32_t holder = stack_[*frame].arc;
    if (known_.least_before.Contains(holder)) return false;
    const size_t conflicts = ++known_.conflicts[holder];
    if (known_.suspect == kNoIndex || conflicts > known_.conflicts[known_.suspect]) {
      known_.suspect = holder;
    }
    return false;
  }
  return true;
}

void TrailFinder::Pop() {
  const Frame top = stack_.back();
  stack_.pop_back();
  uint64_t& longer = stack_.empty() ? next_length_ : stack_.back().longer;
  longer = std::min(longer, top.longer);
  if (top.arc == kNoIndex) return;
  for (const PathRelationship& relationship : graph_.RelationshipsOf(graph_.arc(top.arc))) {
    used_.Erase(relationship.id.value());
  }
}

// No match takes an arc after one of the arc's own relationships. This rules out, for example, the
// way back over a bridge, whatever follows it.
Task<absl::Status> TrailFinder::TightenSuspect() {
  const uint32_t suspect = std::exchange(known_.suspect, kNoIndex);
  if (suspect == kNoIndex) co_return absl::OkStatus();
  const absl::Span<const PathRelationship> own = graph_.RelationshipsOf(graph_.arc(suspect));
  const Avoids is_own = [own](RelationshipId id) {
    return std::ranges::any_of(own, [id](const PathRelationship& one) { return one.id == id; });
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<uint32_t> without, co_await Measure(is_own));
  known_.least_before[suspect] = without[graph_.arc(suspect).tail];
  GRAPHDB_CO_ASSIGN_OR_RETURN(known_.distances, co_await Measure(nullptr));
  co_return absl::OkStatus();
}

// Goes back behind the first frame from which the unused relationships do not reach the source in
// time.
Task<absl::Status> TrailFinder::LeaveDeadEnd() {
  size_t dead = stack_.size();
  uint64_t least_of_dead = 0;
  for (size_t alive = 0; alive < dead;) {
    const size_t frame = dead == stack_.size() ? dead - 1 : (alive + dead) / 2;
    const Avoids is_used = [this, frame](RelationshipId id) {
      const size_t* holder = used_.Find(id.value());
      return holder != nullptr && *holder <= frame;
    };
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<uint32_t> distances, co_await Measure(is_used));
    const uint64_t least = stack_[frame].length + distances[stack_[frame].state];
    if (least > length_) {
      dead = frame;
      least_of_dead = least;
    } else {
      alive = frame + 1;
    }
  }
  if (dead == stack_.size()) co_return absl::OkStatus();
  while (stack_.size() > dead + 1) Pop();
  stack_.back().longer = least_of_dead;
  Pop();
  co_return absl::OkStatus();
}

std::vector<uint32_t> TrailFinder::walk() const {
  std::vector<uint32_t> arcs;
  arcs.reserve(stack_.size());
  for (size_t i = 1; i < stack_.size(); ++i) arcs.push_back(stack_[i].arc);
  return arcs;
}

}  // namespace graphdb::cypher
