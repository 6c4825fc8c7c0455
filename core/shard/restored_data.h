// The derived data of a restored folder: index entries, counts and unique keys (rule M8,
// docs/formats/restore-marker.md).
//
// A restore does not know the number of shards, and a flag for it could be wrong. It therefore
// stores index entries and counts as *rows* among the node-local keys, each with its slot, and the
// founder hands them to the shards. The rows are in the order of the final keys, so that needs no
// sort. Unique keys depend only on their slot, and are stored in their place.
//
// Invariant: if the record names the file and the timestamp of a complete restore marker, the rows
// and the unique keys of its sets are those of the restored versions.
//
// Pure functions over a reader and a batch; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/counts.h"
#include "core/storage/keys.h"
#include "core/storage/restore_marker.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// The record that describes the derived data.
struct RestoredData {
  std::string snapshot_id;
  Timestamp to_seq;
  bool has_garbage = false;  // some versions are tombstones or superseded
  v1::Schema schema;         // the first one of the cluster, with its complete key sets
  v1::IndexState indexes;    // of each shard; it gives the numbers in the rows
};

// Adds the definitions with which a cluster is founded to `schema`.
void AddFoundingIndexes(const v1::IndexDefinitions& definitions, v1::Schema* schema);

// What a restore has to derive for the graph of `marker`.
RestoredData PlanRestoredData(const storage::RestoreMarker& marker);
bool Describes(const RestoredData& data, const storage::RestoreMarker& marker);

std::string RestoredDataKey();
std::string EncodeRestoredData(const RestoredData& data);
// Unset if there is no record, or one that this program cannot read.
absl::StatusOr<std::optional<RestoredData>> ReadRestoredData(const env::KvReader& reader);

storage::KeyRange RestoredRows();
using RestoredRow = std::pair<std::string, std::string>;
// `entry` is the key of an index entry on any shard. `row` is empty, or was made by an earlier
// call.
void MakeRowOfEntry(Slot slot, absl::string_view entry, absl::string_view value, RestoredRow* row);
// A count is the sum of its rows. `to_seq` and `number` make the key unique.
RestoredRow RowOfCount(Slot slot, const CountMap::value_type& count, Timestamp to_seq,
                       uint64_t number);

// It does not own its bytes.
struct RestoredRowView {
  Slot slot;
  storage::Tag tag = storage::Tag::kCount;
  absl::string_view suffix;  // of the shard's key
  absl::string_view value;
};
absl::StatusOr<RestoredRowView> ParseRestoredRow(absl::string_view key, absl::string_view value);
// Requires a row with the tag of counts.
void AddRowToCounts(const RestoredRowView& row, CountMap* counts);

// Writes the state with which a shard begins that has received its rows. It is at cluster version
// 3, which introduced indexes, and goes through the later versions like any other shard.
void PutRestoredShard(const RestoredData& data, ShardId shard, uint32_t num_shards,
                      const CountMap& counts, env::KvBatch* batch);
// Writes the key sets into the state of the meta group, which is not founded yet.
void PutRestoredKeySets(const RestoredData& data, env::KvBatch* batch);

}  // namespace graphdb::shard
