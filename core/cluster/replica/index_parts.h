// IndexParts: prepares the open parts of the indexes of a node's shards on workers, so that the
// entry that ingests a part finds its load ready (ADR 0102).
//
// The shards take turns, and use at most half of the workers. While the node has clients, they use
// them for half of the time.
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
#include "core/env/env.h"
#include "core/env/task.h"
#include "proto/records.pb.h"

namespace graphdb::cluster {

class IndexParts {
 public:
  explicit IndexParts(env::Env& env) : env_(env) {}

  // Begins the part that is open in the engine, unless it has begun, and drops any other.
  absl::Status Follow(ShardId shard);
  void Drop(ShardId shard);

  // Is called for each read and write of a client.
  void NoteClient() { client_seen_ = true; }

  // Waits for the open part. kCancelled if there is none, or it is dropped meanwhile.
  Task<absl::StatusOr<v1::IndexPart>> Await(ShardId shard);
  // The load for an entry that is the next to be applied. Null if that entry adds nothing.
  Task<absl::StatusOr<std::unique_ptr<env::SortedLoad>>> Take(ShardId shard,
                                                              v1::ShardCommand command);

 private:
  struct Job;
  // No coroutine keeps one, because its snapshot must be released when the node ends.
  using JobRef = std::shared_ptr<Job>;

  absl::StatusOr<v1::ShardStateRecord> StateOf(ShardId shard) const;
  Job* Find(ShardId shard) const;
  void Begin(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end);
  // Resolves when the job has ended or is dropped. An urgent one goes to the front of the queue.
  Completion<void> WhenEnded(ShardId shard, bool urgent);
  void StartQueued();
  void RunSlice(const JobRef& job);
  void EndSlice(const JobRef& job);
  bool YieldsToClients();
  void Wake(Job& job);

  env::Env& env_;
  std::map<ShardId, JobRef> jobs_;
  std::deque<JobRef> queue_;
  std::deque<JobRef> pausing_;  // between two slices; they count as running
  size_t running_ = 0;
  bool client_seen_ = false;  // since the last slice
  Instant yields_until_;
};

}  // namespace graphdb::cluster
