#include "core/shard/index/page_relationships.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

constexpr size_t kBytesPerEntry = 256;  // a larger entry counts as several

absl::StatusOr<graph::Relationship> Decode(const storage::ScanEntry& entry) {
  GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey key, storage::ParseLogicalKey(entry.logical_key));
  graph::Relationship relationship{key.relationship, std::move(key.type), key.other, key.node, {}};
  if (!key.outgoing) return relationship;
  std::swap(relationship.start, relationship.end);
  GRAPHDB_ASSIGN_OR_RETURN(relationship.properties,
                           graph::DecodeRelationshipProperties(entry.value));
  return relationship;
}

}  // namespace

graph::ReadRelationships RelationshipsAt(const env::KvReader& reader, Timestamp ts) {
  return [&reader, ts, left = graph::kProgramRelationshipsMax](
             ElementId node, graph::Direction direction,
             absl::string_view type) mutable -> absl::StatusOr<std::vector<graph::Relationship>> {
    GRAPHDB_COVER("shard.program_expands");
    std::vector<graph::Relationship> relationships;
    if (type.size() > graph::kNameBytesMax) return relationships;
    if (left == 0) return absl::ResourceExhaustedError("too many relationships");
    storage::ScanOptions options;
    options.ts = ts;
    // Only live relationships count, so that the limit does not depend on the dead spans.
    options.entries_max = left + 1;
    options.visits_max = SIZE_MAX;
    options.skips_dead = true;
    const storage::KeyRange range = type.empty() ? storage::EdgeRange(node, direction)
                                                 : storage::EdgeRange(node, direction, type);
    GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page, storage::ScanAt(reader, range, options));
    if (page.next.has_value() || page.entries.size() > left) {
      return absl::ResourceExhaustedError("too many relationships");
    }
    relationships.reserve(page.entries.size());
    for (const storage::ScanEntry& entry : page.entries) {
      left -= std::min(left, 1 + entry.value.size() / kBytesPerEntry);
      GRAPHDB_ASSIGN_OR_RETURN(relationships.emplace_back(), Decode(entry));
    }
    return relationships;
  };
}

}  // namespace graphdb::shard
