#include "core/cypher/operators/image_path_search.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/intersection.h"

namespace graphdb::cypher {

bool ImagePathSearch::Serves(const ExecutionContext& context, const ShortestPathNode& plan) {
  return context.image() != nullptr && !plan.all && !plan.exhaustive && plan.tests.empty() &&
         plan.unlike.empty() && plan.properties == nullptr;
}

ImagePathSearch::Side::Side(ExecutionContext& context, graph::Direction direction,
                            const std::vector<std::string>& types)
    : hop(*context.image(), direction, types, {}), visits(context, direction, types, {}) {}

void ImagePathSearch::Side::Begin(image::Number origin) {
  marks.Clear();
  marks.Add(origin);
  nodes.assign(1, origin);
  parents.assign(1, 0);
  next = 0;
}

ImagePathSearch::ImagePathSearch(ExecutionContext& context, const ShortestPathNode& plan)
    : context_(context),
      plan_(plan),
      image_(*context.image()),
      left_(context, plan.direction, plan.types),
      right_(context, Opposite(plan.direction), plan.types),
      charge_(context) {}

txn::AsyncOr<bool> ImagePathSearch::Find(ElementId from, ElementId to, std::vector<Edge>* path) {
  GRAPHDB_COVER("query.path_on_image");
  path->clear();
  if (from == to) co_return true;
  const image::Number first = image_.Find(from);
  const image::Number last = image_.Find(to);
  if (first == image::kNoNumber || last == image::kNoNumber) co_return false;
  left_.Begin(first);
  right_.Begin(last);
  for (uint64_t length = 1; length <= plan_.max.value_or(UINT64_MAX); ++length) {
    const bool left = left_.frontier_size() <= right_.frontier_size();
    Side& side = left ? left_ : right_;
    if (side.frontier_size() == 0) break;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool met, co_await Deepen(side, left ? right_ : left_));
    if (!met) continue;
    Descend(left_, side.nodes.back(), path);
    std::ranges::reverse(*path);
    Descend(right_, side.nodes.back(), path);
    GRAPHDB_CHECK_EQ(path->size(), length) << "the sides should have met earlier";
    co_return true;
  }
  co_return false;
}

txn::AsyncOr<bool> ImagePathSearch::Deepen(Side& side, const Side& other) {
  const size_t begin = side.next;
  const size_t end = side.nodes.size();
  bool met = false;
  while (side.next < end && !met) {
    size_t work = 0;
    while (side.next < end && !met && work < kImageEntriesPerStep()) {
      side.hop.Prefetch({side.nodes.data(), end}, side.next);
      met = Expand(side, other, &work);
    }
    const size_t reached = left_.nodes.size() + right_.nodes.size();
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Reach(reached * (sizeof(image::Number) + sizeof(uint32_t)) +
                                             left_.marks.MemoryBytes() +
                                             right_.marks.MemoryBytes()));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + work / kImageEntriesPerRow));
  }
  if (met && GRAPHDB_MUTANT("rule-R3.visits-meeting")) co_return true;
  for (size_t i = begin; i < side.next; ++i) side.visits.Add(side.nodes[i]);
  co_return met;
}

bool ImagePathSearch::Expand(Side& side, const Side& other, size_t* work) {
  const size_t from = side.next++;
  for (const ImageHop::List& list : side.hop.lists()) {
    const image::Neighbors entries = list.adjacency->Of(side.nodes[from]);
    *work += 1 + entries.size;
    for (const image::Number node : std::span(entries.nodes, entries.size)) {
      if (!side.marks.Add(node)) continue;
      side.nodes.push_back(node);
      side.parents.push_back(static_cast<uint32_t>(from));
      if (other.marks.Has(node)) return true;
    }
  }
  return false;
}

void ImagePathSearch::Descend(const Side& side, image::Number node, std::vector<Edge>* path) {
  const auto found = std::find(side.nodes.rbegin(), side.nodes.rend(), node);
  for (auto at = static_cast<size_t>(side.nodes.rend() - found - 1); at != 0;) {
    const size_t child = std::exchange(at, side.parents[at]);
    path->push_back(EdgeBetween(side, side.nodes[at], side.nodes[child]));
  }
}

Edge ImagePathSearch::EdgeBetween(const Side& side, image::Number from, image::Number to) {
  Edge edge;
  for (const ImageHop::List& list : side.hop.lists()) {
    const image::Neighbors entries = EntriesTo(list.adjacency->Of(from), to);
    if (entries.size == 0) continue;
    edge.number = entries.relationships[0];
    break;
  }
  GRAPHDB_CHECK_NE(edge.number, image::kNoNumber);
  edge.id = image_.relationships.IdOf(edge.number);
  if (plan_.use != Use::kFull) return edge;
  edge.record = context_.Adopt(image_.RelationshipAt(edge.number, /*with_properties=*/true));
  if (context_.visits() != nullptr && !GRAPHDB_MUTANT("rule-R3.visits-relationships")) {
    context_.visits()->AddRelationship(
        image_.RelationshipAt(edge.number, /*with_properties=*/false));
  }
  return edge;
}

}  // namespace graphdb::cypher
