// ImageEditor: makes an image from pages of all elements, or from an image and pages of changes.
//
//   ImageEditor editor(base, bytes_max);
//   editor.PutNodes(page);          // all nodes come first
//   editor.PutRelationships(page);
//   while (!*editor.Step()) {}
//   ImageRef next = editor.Take();
//
// Columns are dropped as needed to stay within `bytes_max`: those of nodes first, the largest one
// first. Errors: kResourceExhausted if the graph does not fit even so, and kDataLoss for pages that
// are malformed or that have a relationship without its nodes. An editor is void after an error.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/storage/image/graph_image.h"
#include "core/storage/image/image_page.h"

namespace graphdb::image {

// What an image takes at least.
inline uint64_t LeastBytes(uint64_t nodes, uint64_t relationships) {
  return 18 * nodes + 32 * relationships;
}

class ImageEditor {
 public:
  // Pages may repeat an element only if `base` has had elements.
  ImageEditor(ImageRef base, size_t bytes_max);

  absl::Status PutNodes(absl::string_view page);
  absl::Status PutRelationships(absl::string_view page);
  // Does a part of the remaining work. Returns true when the image is complete.
  absl::StatusOr<bool> Step();
  ImageRef Take() { return std::move(image_); }

 private:
  // Of one type, for RelationshipTable::Link.
  struct Unlinked {
    std::vector<Number> added;
    std::vector<Number> removed;
  };

  absl::Status Put(const PagedNode& node);
  absl::Status Put(const PagedRelationship& relationship);
  absl::Status Fit();

  const ImageRef base_;
  const size_t bytes_max_;
  std::shared_ptr<GraphImage> image_;
  std::vector<Unlinked> unlinked_;
  uint64_t unlinked_entries_ = 0;
  size_t steps_ = 0;
  LookupMap<std::string, bool> seen_;  // the relationships of this edit, if `base` is not new
  ColumnNumbers columns_;              // of the last element
};

}  // namespace graphdb::image
