// Rewrites: writes that give an element the value that it already has (rule T12).
//
// A commit with many of them stores no version for them, and so no index entries and no garbage. It
// lists the elements in one record of the journal instead, because an application may lock an
// element by writing it.
//
// Invariants:
//   1. A transaction that has read or written the key of an element conflicts with a later rewrite
//      of it, as it would with a version.
//   2. While the change log is kept, every write gets a version.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/validation.h"
#include "core/storage/node_cache.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

struct ClientWrite {
  absl::string_view key;
  absl::string_view value;
  bool tombstone = false;
  bool adds = false;  // the key is known to have no live version
};

// Takes the rewrites out of the `writes` that one entry commits at `ts`, and journals them. It may
// leave some or all of them in. Returns whether it has taken any, and then has changed `state`.
absl::StatusOr<bool> JournalRewrites(storage::NodeReader stored, ShardId shard, Timestamp ts,
                                     std::vector<ClientWrite>* writes, v1::ShardStateRecord* state,
                                     env::KvBatch* batch);

// A key of `touched` that may have been rewritten above `ts`; unset if there is none.
absl::StatusOr<std::optional<std::string>> RewrittenAfter(const env::KvReader& reader,
                                                          ShardId shard,
                                                          const v1::ShardStateRecord& state,
                                                          Timestamp ts, const Touched& touched);

}  // namespace graphdb::shard
