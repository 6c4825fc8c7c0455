// SnapshotInstall: replaces a group's keys in the engine by a staged snapshot:
// clear, ingest, applied record, flush (the middle of rule L6). Idempotent, so
// that a start can do it again from the same file.
//
// Invariants:
//   1. The applied record is removed by the first batch and written by the
//      last: an engine that shows one is whole.
//   2. The last batch is written only if all that was read has the checksum of
//      the staged file, however often that was verified before.
//   3. `done` is called once, as an event; OK means flushed.
//   4. The entries go into a SortedLoad if the engine has one, and it is ingested
//      only after the clearing is durable.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/cluster/api/tuning.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/staged_snapshot.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/env.h"
#include "core/env/task.h"

namespace graphdb::cluster {

class SnapshotInstall {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  SnapshotInstall(env::Env& env, ShardId group, StagedSnapshot staged, AppliedRecord applied,
                  std::vector<storage::KeyRange> ranges, const Tuning& tuning, Done done);
  ~SnapshotInstall();

  void Start();
  const StagedSnapshot& staged() const { return staged_; }

 private:
  void ClearRanges(env::KvBatch* batch) const;
  void Step();
  // Adds the pairs of one read, or of one frame.
  absl::Status FillBatch(env::KvBatch* batch);
  Task<absl::Status> Load();
  Completion<absl::Status> Flush();
  // On a worker. Takes all whole pairs that have been read.
  absl::Status LoadBuffered(bool last);
  void Finish(absl::Status status);

  env::Env& env_;
  const ShardId group_;
  const StagedSnapshot staged_;
  const AppliedRecord applied_;
  const std::vector<storage::KeyRange> ranges_;
  const uint64_t step_bytes_;  // ingested at once
  Done done_;
  StagedReader reader_;
  StagedPairs pairs_;
  std::unique_ptr<env::SortedLoad> load_;
  size_t range_ = 0;  // of the last key in the load
  env::TimerId timer_ = env::kNoTimer;
};

}  // namespace graphdb::cluster
