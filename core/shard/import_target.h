// ImportTarget: what the entries of an import do to one shard (rule M1).
//
// An import stores versions with their original timestamps. Transactions would give them new ones,
// and overlapping files could then bring deleted elements back.
//
// Invariants:
//   1. (token, step) never falls, so a delayed entry of an earlier step or import has no effect.
//   2. From the copy step to the end step the shard has no client writes, collects no versions,
//      and every version above `visible_through` belongs to an unfinished import.
//
// Lives for one log entry. Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

inline bool BlocksWrites(const v1::ShardImport& import) {
  return import.step() != v1::IMPORT_NONE && import.step() != v1::IMPORT_END;
}

// Whether a write fails. An import that yields only delays it (rule M10).
inline bool FailsWrites(const v1::ShardImport& import) {
  return BlocksWrites(import) && !import.yields();
}

// The counts of such a shard may include versions that a read must not see, and its journal does
// not list them.
inline bool ReceivesCopies(const v1::ShardStateRecord& state) {
  return state.import().copying() || state.live().role().mode() == v1::LIVE_FOLLOWER;
}

// The ranges of all versions in these slots, in key order.
std::vector<storage::KeyRange> VersionRanges(const storage::SlotSet& slots);

// Looks at the next `entries_max` versions behind the engine key `after`. Returns where to
// continue, or an empty string at the end.
absl::StatusOr<std::string> RemoveVersionsAbove(const env::KvReader& reader,
                                                const storage::SlotSet& slots, Timestamp above,
                                                const std::string& after, uint32_t entries_max,
                                                env::KvBatch* batch);

class ImportTarget {
 public:
  // The caller stores `state` afterwards.
  ImportTarget(ShardId shard, const storage::SlotSet& slots, const env::KvReader& reader,
               v1::ShardStateRecord* state, env::KvBatch* batch)
      : shard_(shard), slots_(slots), reader_(reader), state_(state), batch_(batch) {}

  // Each returns false if the entry is refused.
  absl::StatusOr<bool> SetStep(const v1::SetImportStep& step);
  absl::StatusOr<bool> AddVersions(const v1::ImportVersions& versions);
  // `after` is where the next entry continues, or empty at the end.
  absl::StatusOr<bool> Undo(const v1::UndoImport& undo, std::string* after);

 private:
  absl::Status ReleaseHolds();
  void RaiseFloors(uint64_t floor);

  const ShardId shard_;
  const storage::SlotSet& slots_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
};

}  // namespace graphdb::shard
