#include "sim/workload/trials/unvisited_changes.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/image/image_editor.h"
#include "core/storage/image/image_page.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kFirstAddedId = uint64_t{1} << 40;

graph::PropertyMap Unusual(const char* key) { return {{key, graph::Value::Integer(100)}}; }

bool IsInVisitedList(const txn::Visited& visited, const graph::Relationship& one, bool at_start) {
  const auto other = at_start ? graph::Direction::kIncoming : graph::Direction::kOutgoing;
  const ElementId from = at_start ? one.start : one.end;
  const ElementId to = at_start ? one.end : one.start;
  return absl::c_any_of(visited.lists, [&](const txn::Visited::Lists& lists) {
    return lists.direction != other &&
           (lists.types.empty() || absl::c_linear_search(lists.types, one.type)) &&
           (absl::c_linear_search(lists.ends, std::pair(from, to)) ||
            absl::c_linear_search(lists.ends, std::pair(from, ElementId())));
  });
}

void AddToPage(const graph::Relationship& one, bool exists, v1::ImagePage* page) {
  const std::string record = exists ? graph::EncodeRelationshipProperties(Unusual("w")) : "";
  image::Append(image::PagedRelationship{one.id.value(), one.start.value(), one.end.value(),
                                         one.type, record},
                page->mutable_relationships());
}

// The properties of a relationship are stored in the list of its start node.
void ChangeExisting(const graph::Relationship& one, const txn::Visited& visited,
                    v1::ImagePage* page) {
  const auto is_it = [&one](const graph::Relationship& other) { return other.id == one.id; };
  if (IsInVisitedList(visited, one, true) || absl::c_any_of(visited.relationships, is_it)) return;
  AddToPage(one, /*exists=*/IsInVisitedList(visited, one, false), page);
}

}  // namespace

v1::ImagePage DrawUnvisitedChanges(const image::GraphImage& image, uint64_t nodes,
                                   const txn::Visited& visited, Random& rng) {
  v1::ImagePage page;
  for (uint64_t id = 1; id <= nodes + 1; ++id) {
    if (absl::c_linear_search(visited.nodes, ElementId(id)) || rng.Chance(1, 2)) continue;
    graph::Node node{ElementId(id), {}, Unusual("x")};
    if (rng.Chance(1, 2)) node.labels.emplace_back("A");
    const std::string record = graph::EncodeNode(node);
    image::Append(image::PagedNode{id, record}, page.mutable_nodes());
  }
  uint64_t next_id = kFirstAddedId;
  for (uint64_t start = 1; start <= nodes; ++start) {
    for (size_t number = 0; number < image.relationships.type_count(); ++number) {
      const auto type = static_cast<image::TypeNumber>(number);
      const image::Neighbors list =
          image.relationships.type(type).sides[image::kStart].Of(image.Find(ElementId(start)));
      for (size_t i = 0; i < list.size; ++i) {
        if (rng.Chance(1, 2)) continue;
        ChangeExisting(image.RelationshipAt(list.relationships[i], false), visited, &page);
      }
    }
    for (uint64_t end = 1; end <= nodes; ++end) {
      const graph::Relationship added{RelationshipId(next_id++),
                                      rng.Chance(1, 2) ? "R" : "S",
                                      ElementId(start),
                                      ElementId(end),
                                      {}};
      if (IsInVisitedList(visited, added, true) || IsInVisitedList(visited, added, false)) continue;
      AddToPage(added, /*exists=*/true, &page);
    }
  }
  return page;
}

absl::StatusOr<image::ImageRef> WithChanges(image::ImageRef image,
                                            const cluster::read_cache::Pages& pages) {
  image::ImageEditor editor(std::move(image), {SIZE_MAX}, /*may_repeat=*/true);
  for (const v1::ImagePage& page : pages) {
    GRAPHDB_RETURN_IF_ERROR(editor.PutNodes(page.nodes()));
    GRAPHDB_RETURN_IF_ERROR(editor.PutRelationships(page.relationships()));
  }
  for (bool done = false; !done;) {
    GRAPHDB_ASSIGN_OR_RETURN(done, editor.Step());
  }
  return editor.Take();
}

}  // namespace graphdb::sim
