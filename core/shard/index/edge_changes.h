// EdgeChanges: the nodes at which edges have been written since a transaction began, according to
// the journal. The edges of all other nodes are valid without a lookup (rule X3).
//
// It affects only cost: an edge for which MayInclude is false has no version above that timestamp.
//
// Immutable; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

class EdgeChanges {
 public:
  // Rules nothing out.
  EdgeChanges() = default;
  // Reads the journal only as far as that costs less than `lookups` searches of the engine.
  static absl::StatusOr<EdgeChanges> Since(const env::KvReader& reader, ShardId shard,
                                           const v1::ShardStateRecord& state, Timestamp ts,
                                           size_t lookups);

  // Both are true for anything but the edges of one node.
  bool MayInclude(absl::string_view logical_key) const;
  bool MayInclude(const storage::KeyRange& range) const;

 private:
  std::optional<std::vector<uint64_t>> nodes_;  // sorted; unset if they are unknown
};

}  // namespace graphdb::shard
