// RunTarget: what the entries of sorted runs do to the records of one shard (rule L8). The versions
// and index entries of a run enter the engine before its entry is applied
// (core/cluster/replica/run_loader.h).
//
// Invariants:
//   1. A shard takes runs only where no client writes: in the copy step of an import, and as a
//      follower that is being backfilled.
//   2. A shard that takes no runs has no staged pieces.
//
// Lives for one log entry. Deterministic thread only; the functions are thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// Whether this entry would add the versions of its run to a shard with this state.
bool IsToBeIngested(const v1::ShardStateRecord& state, const v1::IngestRun& run);
// Unset if the piece has not been staged. kDataLoss if it has changed since.
absl::StatusOr<std::optional<std::string>> ReadStagedPiece(const env::KvReader& reader,
                                                           ShardId shard, uint64_t run,
                                                           uint32_t piece);

class RunTarget {
 public:
  // The caller stores `state` afterwards.
  RunTarget(ShardId shard, const env::KvReader& reader, v1::ShardStateRecord* state,
            env::KvBatch* batch)
      : shard_(shard), reader_(reader), state_(state), batch_(batch) {}

  // Each returns false if the entry is refused.
  bool Stage(const v1::StageRun& piece);
  absl::StatusOr<bool> Ingest(const v1::IngestRun& run);
  // Called after every control entry, to remove what failed senders have left.
  void DropIfCopyHasEnded();

 private:
  absl::Status AddCounts(const v1::RunSummary& summary);
  void AddToFollower(const v1::RunSummary& summary);

  const ShardId shard_;
  const env::KvReader& reader_;
  v1::ShardStateRecord* const state_;
  env::KvBatch* const batch_;
};

}  // namespace graphdb::shard
