// The nodes and relationships that a shard sends for an image (docs/formats/commands.md). An empty
// record stands for an element that does not exist at the timestamp of the page.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/coding.h"

namespace graphdb::image {

struct PagedNode {
  uint64_t id = 0;
  absl::string_view record;
};

struct PagedRelationship {
  uint64_t id = 0;
  uint64_t start = 0;
  uint64_t end = 0;
  absl::string_view type;
  absl::string_view record;
};

inline void Append(const PagedNode& node, std::string* page) {
  PutFixed64(page, node.id);
  PutBytes(page, node.record);
}

inline void Append(const PagedRelationship& relationship, std::string* page) {
  PutFixed64(page, relationship.id);
  PutFixed64(page, relationship.start);
  PutFixed64(page, relationship.end);
  PutBytes(page, relationship.type);
  PutBytes(page, relationship.record);
}

// Both return false if the page is malformed.
inline bool Read(ByteReader* page, PagedNode* node) {
  return page->Fixed64(&node->id) && page->Bytes(&node->record);
}

inline bool Read(ByteReader* page, PagedRelationship* relationship) {
  return page->Fixed64(&relationship->id) && page->Fixed64(&relationship->start) &&
         page->Fixed64(&relationship->end) && page->Bytes(&relationship->type) &&
         page->Bytes(&relationship->record);
}

}  // namespace graphdb::image
