// RunSender: stores sorted versions in the shards as table files (rule L8, ADR 0100).
//
//   RunSender runs(context, owner);
//   for (std::string& page : pages) {
//     GRAPHDB_CO_RETURN_IF_ERROR(co_await runs.Add(std::move(page)));
//     if (runs.full()) GRAPHDB_CO_RETURN_IF_ERROR(co_await runs.Ingest());  // then a checkpoint
//   }
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await runs.Ingest());
//
// Add compresses the versions and stages them at the replicas of their shards, where no read sees
// them. Ingest waits until a quorum has synced every piece, and then proposes to each shard the
// entry that names the checksum of its run. Each replica derives the index entries and the counts.
//
// Between two calls of Ingest, the keys of each shard must ascend strictly. There must be no
// tombstone, and a shard must not have another version of a key. A version that is already stored
// is skipped, so a new sender may repeat what an earlier one has sent.
//
// Errors:
//   kInvalidArgument  the versions are malformed
//   kAborted          a shard has refused: `owner` no longer copies into it, or the rules above
//                     were broken
//   any other code    transient
// After an error the sender is useless. Any shard may have ingested its run, or do so later.
//
// One call runs at a time. The sender may be destroyed between calls. Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "core/cluster/control/context.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::control {

// Whether the cluster's version allows runs.
bool TakesRuns(const Context& context);

class RunSender {
 public:
  RunSender(const Context& context, v1::RunOwner owner);

  // `versions` are packed (core/storage/packed_versions.h) and may belong to any shards. Returns
  // while a few pieces are still on their way, so a later call may report their error.
  Task<absl::Status> Add(std::string versions);
  // Whether enough has been added for one Ingest.
  bool full() const;
  // After it has succeeded, all that was added is stored, and the next runs begin.
  Task<absl::Status> Ingest();

 private:
  struct Run {
    uint32_t pieces = 0;
    uint32_t crc32c = 0;
    uint64_t bytes = 0;  // before compression
  };

  Task<absl::Status> AwaitEntries(size_t left);

  const Context& context_;
  const v1::RunOwner owner_;
  uint64_t run_id_ = 0;  // of all `runs_`
  std::map<ShardId, Run> runs_;
  std::deque<Completion<absl::Status>> in_flight_;
};

}  // namespace graphdb::cluster::control
