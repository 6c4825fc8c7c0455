// IndexParts: prepares the open parts of the indexes and key sets of a node's shards on workers, so
// that the entry that ingests a part finds its load ready (ADR 0130).
//
// The shards take turns, and use at most half of the workers while there are clients. Each slice is
// a step of the budget for background work, unless a shard is paused until its part is ready.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/cluster/replica/background_budget.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "proto/records.pb.h"

namespace graphdb::cluster {

class IndexParts {
 public:
  IndexParts(env::Env& env, BackgroundBudget& budget) : env_(env), budget_(budget) {}

  // Begins the part that is open in the engine, unless it has begun, and drops any other.
  absl::Status Follow(ShardId shard);
  void Drop(ShardId shard);

  // Waits for the open part. kCancelled if there is none, or it is dropped meanwhile.
  Task<absl::StatusOr<v1::IndexPart>> Await(ShardId shard);
  // The last version that has been read for the open part of an index; empty if there is none.
  std::string PositionOf(ShardId shard) const;
  // The load for an entry that is the next to be applied. Null if that entry adds nothing.
  Task<absl::StatusOr<std::unique_ptr<env::SortedLoad>>> Take(ShardId shard,
                                                              v1::ShardCommand command);

 private:
  struct Job;
  // No coroutine keeps one, because its snapshot must be released when the node ends.
  using JobRef = std::shared_ptr<Job>;

  absl::StatusOr<v1::ShardStateRecord> StateOf(ShardId shard) const;
  Job* Find(ShardId shard) const;
  // Begins the next part of `state`.
  void Begin(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end);
  // Resolves when the job has ended or is dropped. An urgent one goes to the front of the queue.
  Completion<void> WhenEnded(ShardId shard, bool urgent);
  void StartQueued();
  void AskForSlice(const JobRef& job);
  void RunSlice(const JobRef& job);
  void EndSlice(const JobRef& job);
  void Wake(Job& job);

  env::Env& env_;
  BackgroundBudget& budget_;
  std::map<ShardId, JobRef> jobs_;
  std::deque<JobRef> queue_;
  std::deque<JobRef> pausing_;  // they wait for the budget, and count as running
  size_t running_ = 0;
};

}  // namespace graphdb::cluster
