// GarbageQueue: the keys that have garbage, in the order of the timestamps at which it may be
// removed (rule L5). Shards have one from cluster version 10.
//
// Hashed ids spread garbage thinly, so a pass over a large shard takes hours. The journal cannot
// serve as the queue, because it lacks edges and unique values, and has a record for every
// creation.
//
// Invariants:
//   1. Each superseded version and each tombstone has an item in the queue, unless a walk over the
//      shard has yet to reach it. An item without garbage is harmless.
//   2. No record is below the head, and none has a timestamp below `collect_due`. Reads begin at
//      the head, so they do not pass the engine's tombstones of the records that were taken.
//
// The reader does not show the batch. Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/collect.h"
#include "core/storage/keys.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

storage::KeyRange GarbageRange(ShardId shard);
// The key of the shard's v1::RetentionClock.
std::string RetentionClockKey(ShardId shard);

// Schedules a walk over the shard's unique keys, and with `elements` over all its versions. It is
// for garbage that has no item in the queue, such as that of versions which bypass the log.
void ScheduleWalk(bool elements, v1::ShardStateRecord* state);

// Gives `visit` the keys of the records above the timestamp `after`, until it has had about
// `keys_max`. Returns the timestamp through which it has read them: kMaxTimestamp at the end.
absl::StatusOr<Timestamp> ForEachGarbageKey(const env::KvReader& reader, ShardId shard,
                                            const v1::ShardStateRecord& state, Timestamp after,
                                            size_t keys_max,
                                            absl::FunctionRef<void(absl::string_view)> visit);

class GarbageQueue {
 public:
  GarbageQueue(ShardId shard, const env::KvReader& reader, v1::ShardStateRecord* state,
               env::KvBatch* batch)
      : shard_(shard), reader_(reader), state_(state), batch_(batch) {}

  // Returns whether the state has changed. It does not for most commits. `returned_by` is the index
  // of the entry if that has taken the items from the queue.
  bool Add(std::vector<storage::GarbageItem> items, LogIndex returned_by = {});
  // Removes whole records at or below `floor` until they have had at least `items_min` items. An
  // item has the timestamp of its record. It precedes any Add to the same batch.
  absl::StatusOr<std::vector<storage::GarbageItem>> Take(Timestamp floor, size_t items_min);
  // Adds records through `count_through` to the backlog, so that commits need not update a counter.
  // Returns whether it stopped at `records_max`, or at a proportionate number of items.
  absl::StatusOr<bool> Count(size_t records_max);

 private:
  const ShardId shard_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
};
// At the switch to cluster version 10. One last walk finds the garbage that has no items, unless
// the shard knows that it has none.
void BeginGarbageQueue(v1::ShardStateRecord* state);

}  // namespace graphdb::shard
