// How unique keys follow the nodes that a delta changes (rule X12, docs/internals/unique-keys.md).
//
// While an import adds versions, a shard lists the nodes that get one. Once the import is decided,
// its job asks each shard which values those nodes have given up, and has the shards of the keys
// delete them. It then does the same for the values that the nodes have taken.
//
// Writing the keys with each batch would shorten the time for which reads are refused, but keys may
// have later timestamps than the delta, and an abort would have to undo them.
//
// Invariants:
//   1. While a shard vouches for a set during an import, the set's keys are those of the graph at
//      `visible_through` until the import is decided. An abort therefore has none to undo.
//   2. Changes may be repeated, in any order, provided that every deletion has been applied once
//      before the first creation.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

using KeySets = google::protobuf::RepeatedPtrField<v1::KeySet>;

// The records of a node before and after a change. One is unset where the node does not exist.
struct NodeChange {
  absl::string_view key;
  std::optional<absl::string_view> before;
  std::optional<absl::string_view> after;
};

// Gives `visit` each unique key that the node gives up or takes.
absl::Status ForEachKeyChange(const KeySets& sets, const NodeChange& node,
                              absl::FunctionRef<void(std::string key, bool taken)> visit);

// Whether the counts and the unique keys survive this batch. `state` is the one after it.
bool ExtendsCopy(const v1::ShardStateRecord& state, const env::KvBatch& batch);

// Lists the nodes to which `batch` adds a version.
void ListImportedNodes(ShardId shard, env::KvBatch* batch);
absl::Status ForgetImportedNodes(const env::KvReader& reader, ShardId shard, env::KvBatch* batch);

// Sets `key_changes` and `key_changes_after`, or `refused` unless that import is sealed here.
absl::Status ListKeyChanges(const env::KvReader& reader, ShardId shard,
                            const v1::ListKeyChanges& page, v1::ShardControlReply* reply);

struct KeyWrites {
  std::vector<const v1::KeyChange*> changes;  // of the request; those that are not yet stored
  std::vector<uint64_t> duplicate_sets;       // in which another node holds a key that is taken
};
// Unset unless that import is sealed here.
absl::StatusOr<std::optional<KeyWrites>> PlanKeyWrites(const env::KvReader& reader,
                                                       const v1::ShardStateRecord& state,
                                                       const v1::ImportKeys& request);

}  // namespace graphdb::shard
