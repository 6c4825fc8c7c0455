// ImageEditor: makes an image from pages of all elements, or from an image and pages of changes.
//
//   ImageEditor editor(base, space, may_repeat);
//   editor.PutNodes(page);          // all nodes come first
//   editor.PutRelationships(page);
//   while (!*editor.Step()) {}
//   ImageRef next = editor.Take();
//
// If neither the memory nor the files have space, columns are dropped: those of nodes first, the
// largest one first. Errors: kResourceExhausted if the graph does not fit even so, and kDataLoss
// for pages that are malformed or that have a relationship without its nodes, and for blocks that
// the disk has lost or changed. An editor is void after an error.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/storage/image/graph_image.h"
#include "core/storage/image/image_page.h"
#include "core/storage/image/image_space.h"
#include "core/storage/image/linker.h"

namespace graphdb::image {

// What an image takes at least.
inline uint64_t LeastBytes(uint64_t nodes, uint64_t relationships) {
  return 18 * nodes + 32 * relationships;
}

class ImageEditor {
 public:
  // If the pages `may_repeat` elements, the last state of a node counts, and the first one of a
  // relationship.
  ImageEditor(ImageRef base, ImageSpace space, bool may_repeat);

  // The editor ignores what lies outside the image's scope. This adds `more` to that scope. The
  // pages of all nodes, or of all relationships, must follow as of the image's timestamp, as it
  // returns.
  struct Needed {
    bool nodes = false;
    bool relationships = false;
  };
  Needed Widen(const graph::ReadScope& more);
  absl::Status PutNodes(absl::string_view page);
  absl::Status PutRelationships(absl::string_view page);
  // Does a part of the remaining work. Returns true when the image is complete.
  absl::StatusOr<bool> Step();
  ImageRef Take() { return std::move(image_); }

 private:
  absl::Status Put(const PagedNode& node);
  absl::Status Put(const PagedRelationship& relationship);
  absl::Status CountEdit();
  absl::Status Fit();

  const ImageRef base_;
  const ImageSpace space_;
  const bool may_repeat_;
  std::shared_ptr<GraphImage> image_;
  graph::NameSet whole_types_;  // after Widen: those whose pages would add nothing
  std::vector<Unlinked> unlinked_;
  size_t linked_ = 0;  // sides, of all types
  std::optional<Linker> linker_;
  LookupMap<std::string, bool> seen_;  // the relationships of this edit, if they may repeat
  ColumnNumbers columns_;              // of the last element
};

}  // namespace graphdb::image
