#include "core/cypher/testing/memory_image.h"

#include <memory>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/storage/image/image_editor.h"

namespace graphdb::cypher {
namespace {

void AppendElement(const graph::Node& node, bool exists, std::string* page) {
  const std::string record = exists ? graph::EncodeNode(node) : "";
  image::Append(image::PagedNode{node.id.value(), record}, page);
}

void AppendElement(const graph::Relationship& one, bool exists, std::string* page) {
  const std::string record = exists ? graph::EncodeRelationshipProperties(one.properties) : "";
  image::Append(image::PagedRelationship{one.id.value(), one.start.value(), one.end.value(),
                                         one.type, record},
                page);
}

template <typename Elements>
std::string PageOfChanges(const Elements& from, const Elements& to) {
  std::string page;
  for (const auto& [id, element] : from) {
    if (!to.contains(id)) AppendElement(element, false, &page);
  }
  for (const auto& [id, element] : to) {
    if (!from.contains(id) || from.at(id) != element) AppendElement(element, true, &page);
  }
  return page;
}

}  // namespace

absl::StatusOr<image::ImageRef> EditImage(image::ImageRef image, const GraphState& from,
                                          const GraphState& to, image::ImageSpace space) {
  image::ImageEditor editor(std::move(image), space, /*may_repeat=*/true);
  GRAPHDB_RETURN_IF_ERROR(editor.PutNodes(PageOfChanges(from.nodes, to.nodes)));
  GRAPHDB_RETURN_IF_ERROR(
      editor.PutRelationships(PageOfChanges(from.relationships, to.relationships)));
  for (bool done = false; !done;) {
    GRAPHDB_ASSIGN_OR_RETURN(done, editor.Step());
  }
  return editor.Take();
}

absl::StatusOr<image::ImageRef> ImageOf(const GraphState& state, int block_bits,
                                        image::ImageSpace space) {
  return EditImage(std::make_shared<image::GraphImage>(block_bits), {}, state, space);
}

}  // namespace graphdb::cypher
