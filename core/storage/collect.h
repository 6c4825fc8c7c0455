// Collecting versions: what no read at or above a floor can see goes.
//
//   GRAPHDB_ASSIGN_OR_RETURN(CollectStep step, CollectVersions(reader, ranges, "", options,
//   &batch));
//   ... write the batch, then go on with step.after until it is empty
//
// A version goes when a newer one of its key is at or below the floor. A tombstone at or
// below it goes once nothing is left under it.
//
// CollectVersions finds such versions by walking over ranges, and CollectItems is told their keys.
//
// Invariants:
//   1. A read at any timestamp from the floor on sees the same before and after a step.
//   2. What a step does is a function of the reader's content, the ranges and the options.
//   3. A tombstone never goes before what it hides: a step that ends between the two
//      leaves it to a later one.
//
// Not synchronised: as its reader.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"

namespace graphdb::storage {

// The version of `key` at `ts` hides the one before it, or is a tombstone.
struct GarbageItem {
  std::string key;
  Timestamp ts;
};

struct CollectOptions {
  Timestamp floor;
  size_t entries_max = 0;  // versions that a step looks at; > 0
  // If set, selects logical keys that nobody reads any more. All their versions go.
  std::function<bool(absl::string_view)> is_obsolete = nullptr;
  // An empty version of such a key stays until the floor reaches it.
  bool keeps_recent_blanks = false;
};

struct CollectStep {
  // The engine key that was looked at last; empty: the ranges are through.
  std::string after;
  size_t collected = 0;
  // The lowest floor at which something that this step left may go; kMaxTimestamp: nothing.
  Timestamp due = kMaxTimestamp;
  std::vector<GarbageItem> left;  // one for each of those
};

// `ranges` are of logical keys, sorted and disjoint. Begins behind `after`.
absl::StatusOr<CollectStep> CollectVersions(const env::KvReader& reader,
                                            const std::vector<KeyRange>& ranges,
                                            const std::string& after, const CollectOptions& options,
                                            env::KvBatch* batch);

// Removes the garbage of `items`. Their timestamps may have been rounded up, but not above the
// floor. Each item of a live key pays for one version, so every superseded version needs its own.
// Beneath tombstones, up to `entries_max` further versions are removed.
absl::StatusOr<CollectStep> CollectItems(const env::KvReader& reader,
                                         std::vector<GarbageItem> items,
                                         const CollectOptions& options, env::KvBatch* batch);

// The items for a batch that adds versions in any order. A key that gets its only version has none.
absl::StatusOr<std::vector<GarbageItem>> FindGarbageItems(const env::KvReader& reader,
                                                          const env::KvBatch& batch);

}  // namespace graphdb::storage
