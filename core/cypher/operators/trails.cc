#include "core/cypher/operators/trails.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kDistanceBytes = 64;

}  // namespace

txn::AsyncOr<std::vector<TrailStart>> StartsOf(ExecutionContext& context, const VarExpandNode& plan,
                                               Batch& rows) {
  std::vector<TrailStart> starts;
  for (size_t i = 0; i < rows.rows(); ++i) {
    Datum* row = rows.row(i);
    GRAPHDB_CO_RETURN_IF_ERROR(CheckNodeOrNull(row[plan.from_slot]));
    if (row[plan.from_slot].is_null() || (plan.into && !row[plan.to_slot].is_node())) continue;
    TrailStart& start = starts.emplace_back();
    start.row = row;
    start.from = row[plan.from_slot].node()->node.id;
    if (plan.into) start.to = row[plan.to_slot].node()->node.id;
  }
  if (plan.properties == nullptr) co_return starts;
  GRAPHDB_CO_RETURN_IF_ERROR(
      co_await ForEachRow(context, starts.size(), [&](size_t i) -> absl::Status {
        GRAPHDB_ASSIGN_OR_RETURN(starts[i].properties,
                                 Evaluate(*plan.properties, starts[i].row, context.eval()));
        return absl::OkStatus();
      }));
  co_return starts;
}

bool Admits(const VarExpandNode& plan, const TrailStart& start, const Edge& edge) {
  if (UsedBefore(start.row, plan.unlike, edge.id)) return false;
  if (plan.properties == nullptr) return true;
  const graph::PropertyMap& properties = edge.record->relationship.properties;
  for (const auto& [key, value] : start.properties.map()) {
    const auto found = properties.find(key);
    if (found == properties.end()) return false;
    if (Equals(FromGraphValue(found->second), value) != Ternary::kTrue) return false;
  }
  return true;
}

TwoWays::TwoWays(ExecutionContext& context, const VarExpandNode& plan, Use backward_use)
    : forward(context, plan.direction, plan.types,
              plan.properties == nullptr ? plan.use : Use::kFull),
      backward(context, Opposite(plan.direction), plan.types, backward_use) {}

TrailSearch::TrailSearch(ExecutionContext& context, const VarExpandNode& plan, TwoWays& ways,
                         const std::vector<TrailStart>& starts, uint64_t length_max)
    : context_(context),
      plan_(plan),
      ways_(ways),
      starts_(starts),
      length_max_(length_max),
      distances_charge_(context) {
  if (!plan.both_ends) return;
  for (const TrailStart& start : starts) {
    const TargetAndNode target(start.to, start.to);
    if (distances_.Insert(target, uint64_t{0})) frontier_.push_back(target);
  }
}

absl::Status TrailSearch::Push(std::vector<Trail> trails) {
  trails_made_ += trails.size();
  const size_t bytes = sizeof(Level) + trails.size() * (sizeof(Trail) + sizeof(ElementId));
  GRAPHDB_RETURN_IF_ERROR(levels_.emplace_back(context_, std::move(trails)).charge.Add(bytes));
  level_bytes_ += bytes;
  cut_ = cut_ || length() == length_max_;
  return absl::OkStatus();
}

txn::AsyncOr<bool> TrailSearch::Advance() {
  std::vector<Trail> next;
  if (trails_made_ == 0) {
    next.resize(starts_.size());
    for (uint32_t i = 0; i < next.size(); ++i) {
      next[i].start = i;
      next[i].edge.other = starts_[i].from;
    }
  }
  while (next.empty() && !levels_.empty()) {
    if (length() < length_max_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(next, co_await Extend());
    }
    if (!next.empty()) break;
    level_bytes_ -= levels_.back().charge.bytes();
    levels_.pop_back();
  }
  if (next.empty()) co_return false;
  GRAPHDB_CO_RETURN_IF_ERROR(Push(std::move(next)));
  co_return true;
}

// The next group of trails that continue those of the last level; empty if there are no more.
txn::AsyncOr<std::vector<TrailSearch::Trail>> TrailSearch::Extend() {
  Level& level = levels_.back();
  if (!level.walk.has_value()) {
    while (ShouldMeasure()) GRAPHDB_CO_RETURN_IF_ERROR(co_await MeasureFurther());
    std::vector<ElementId> ends;
    ends.reserve(level.trails.size());
    for (const Trail& trail : level.trails) ends.push_back(trail.edge.other);
    // Each relationship is compared with every step of its trail.
    level.walk.emplace(ways_.forward, std::move(ends), 1 + length() / 8);
  }
  const size_t most = level_bytes_ > context_.buffer_bytes() ? 1 : context_.limits().batch_rows;
  std::vector<Trail> next;
  while (next.size() < most) {
    if (const Edge* edge = level.walk->Next()) {
      const size_t i = level.walk->index();
      if (Fits(i, *edge)) next.push_back({level.trails[i].start, static_cast<uint32_t>(i), *edge});
      continue;
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await level.walk->Fill());
    if (!more) break;
  }
  co_return next;
}

bool TrailSearch::Fits(size_t trail, const Edge& edge) {
  const TrailStart& from = start(trail);
  for (auto level = levels_.rbegin(); level + 1 != levels_.rend(); ++level) {
    const Trail& step = level->trails[trail];
    if (step.edge.id == edge.id) return false;
    trail = step.before;
  }
  return Admits(plan_, from, edge) && CanArrive(from, edge.other, length_max_ - length() - 1);
}

bool TrailSearch::CanArrive(const TrailStart& start, ElementId node, uint64_t hops_left) {
  if (!plan_.both_ends || (hops_left > measured_ && !frontier_.empty())) return true;
  const uint64_t* distance = distances_.Find(TargetAndNode(start.to, node));
  if (distance != nullptr && *distance <= hops_left) return true;
  cut_ = cut_ || distance != nullptr || !frontier_.empty();
  return false;
}

// The search from the far end does about as much work as that from the start has done.
bool TrailSearch::ShouldMeasure() const {
  return !frontier_.empty() && frontier_.size() <= trails_made_ &&
         measured_ < length_max_ - length() - 1 &&
         distances_charge_.bytes() <= context_.buffer_bytes();
}

// If the distances outgrow the buffer, it leaves measured_ and the frontier as they are.
Task<absl::Status> TrailSearch::MeasureFurther() {
  std::vector<ElementId> nodes;
  nodes.reserve(frontier_.size());
  for (const TargetAndNode& entry : frontier_) nodes.push_back(entry.second);
  EdgeWalk walk(ways_.backward, std::move(nodes));
  std::vector<TargetAndNode> next;
  for (bool more = true; more;) {
    const size_t before = next.size();
    while (const Edge* edge = walk.Next()) {
      const TargetAndNode entry(frontier_[walk.index()].first, edge->other);
      if (distances_.Insert(entry, measured_ + 1)) next.push_back(entry);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(distances_charge_.Add((next.size() - before) * kDistanceBytes));
    if (distances_charge_.bytes() > context_.buffer_bytes()) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await walk.Fill());
  }
  frontier_ = std::move(next);
  ++measured_;
  co_return absl::OkStatus();
}

std::vector<const Edge*> TrailSearch::edges(size_t i) const {
  std::vector<const Edge*> path(length());
  for (size_t level = length(); level > 0; --level) {
    const Trail& step = levels_[level].trails[i];
    path[level - 1] = &step.edge;
    i = step.before;
  }
  return path;
}

}  // namespace graphdb::cypher
