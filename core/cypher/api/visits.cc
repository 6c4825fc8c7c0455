#include "core/cypher/api/visits.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

// Repeats are dropped when the entries have doubled and grown by this many.
constexpr Threshold kVisitsBetweenSorts{"visits-between-sorts", 4096};

template <typename T, typename Key = std::identity>
void KeepDistinct(std::vector<T>& items, Key key = {}) {
  std::ranges::sort(items, {}, key);
  items.erase(std::ranges::unique(items, {}, key).begin(), items.end());
}

}  // namespace

void Visits::GiveUp() {
  complete_ = false;
  room_ = 0;
  visited_ = {};
}

bool Visits::CountRoom() {
  if (!complete_) return false;
  if (drops_repeats_) DropRepeats();
  const size_t used = entries();
  if (used >= most_) {
    GRAPHDB_COVER("query.visits_given_up");
    GiveUp();
    return false;
  }
  room_ = drops_repeats_ ? used + kVisitsBetweenSorts() : most_ - used;
  return true;
}

void Visits::AddRelationship(graph::Relationship relationship) {
  if (MakeRoom()) visited_.relationships.push_back(std::move(relationship));
}

size_t Visits::AddHop(graph::Direction direction, const std::vector<std::string>& types) {
  std::vector<txn::Visited::Lists>& all = visited_.lists;
  const auto same = std::ranges::find_if(all, [&](const txn::Visited::Lists& lists) {
    return lists.direction == direction && lists.types == types;
  });
  if (same != all.end()) return static_cast<size_t>(same - all.begin());
  all.push_back({direction, types});
  return all.size() - 1;
}

Visits Visits::NewPart() const {
  Visits part(most_, drops_repeats_);
  if (!complete_) part.GiveUp();
  return part;
}

void Visits::Join(Visits part) {
  if (!part.complete_) return GiveUp();
  for (const ElementId id : part.visited_.nodes) AddNode(id);
  for (graph::Relationship& one : part.visited_.relationships) AddRelationship(std::move(one));
  for (const txn::Visited::Lists& lists : part.visited_.lists) {
    const size_t hop = AddHop(lists.direction, lists.types);
    for (const auto& [from, to] : lists.ends) AddList(hop, from, to);
  }
}

size_t Visits::MemoryBytes() const {
  size_t bytes = visited_.nodes.size() * sizeof(ElementId) +
                 visited_.relationships.size() * sizeof(graph::Relationship);
  for (const txn::Visited::Lists& lists : visited_.lists) {
    bytes += lists.ends.size() * 2 * sizeof(ElementId);
  }
  return bytes;
}

txn::Visited Visits::Take() && {
  GRAPHDB_CHECK(complete_) << "the visits of the statement are not known";
  return std::move(visited_);
}

size_t Visits::entries() const {
  size_t count = visited_.nodes.size() + visited_.relationships.size();
  for (const txn::Visited::Lists& lists : visited_.lists) count += lists.ends.size();
  return count;
}

void Visits::DropRepeats() {
  KeepDistinct(visited_.nodes);
  KeepDistinct(visited_.relationships, &graph::Relationship::id);
  for (txn::Visited::Lists& lists : visited_.lists) KeepDistinct(lists.ends);
}

}  // namespace graphdb::cypher
