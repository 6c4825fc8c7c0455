// WriteQueue: inserts large batches into the engine on a thread of its own, while the event loop
// goes on with the next request. During an import, this is a fifth of the loop's work.
//
//   if (queue.Takes(batch)) return queue.Push(shard, index, std::move(batch));
//   ...
//   GRAPHDB_RETURN_IF_ERROR(queue.AwaitPrefix(key));  // before a read
//
// Invariants:
//   1. Batches are written one at a time, in order. While any is queued, Takes accepts all others.
//   2. After an Await, no queued batch changes the keys that it was called for.
//   3. After a write has failed, nothing more is written, and Push and every Await return its
//   error.
//
// Deterministic thread only.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"

namespace graphdb::prod {

class WriteQueue {
 public:
  static constexpr size_t kOpsMin = 512;  // of a batch that is worth the change of thread

  // Runs on the queue's thread, and returns the batch's last sequence number.
  using Write = std::function<absl::StatusOr<uint64_t>(const env::KvBatch&)>;
  // Runs inside a method of the queue, once for each batch that has been written.
  using Written = std::function<void(uint64_t sequence, ShardId shard, LogIndex index)>;

  WriteQueue(Write write, Written written);
  // Writes what is still queued.
  ~WriteQueue();
  WriteQueue(const WriteQueue&) = delete;
  WriteQueue& operator=(const WriteQueue&) = delete;

  bool Takes(const env::KvBatch& batch);
  // Waits while the queue is full.
  absl::Status Push(ShardId shard, LogIndex index, env::KvBatch batch);
  // For the keys that share their first kElementPrefixBytes with `key`.
  absl::Status AwaitPrefix(absl::string_view key);
  absl::Status AwaitAll() { return AwaitAllBut(0); }

 private:
  // What the deterministic thread remembers of a queued batch.
  struct Queued {
    ShardId shard;
    LogIndex index;
    size_t bytes = 0;
    bool deletes_range = false;
    absl::flat_hash_set<size_t> prefixes = {};  // their hashes
  };

  // Reports the batches that have been written, and waits until at most `count` are left.
  absl::Status AwaitAllBut(size_t count);
  void Run();

  const Write write_;
  const Written written_;
  std::deque<Queued> queued_;
  size_t queued_bytes_ = 0;
  absl::Status failure_;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<env::KvBatch> batches_;               // guarded by mutex_
  std::vector<absl::StatusOr<uint64_t>> results_;  // guarded by mutex_; for the front of queued_
  bool stop_ = false;                              // guarded by mutex_
  std::thread thread_;                             // last: it uses the others
};

}  // namespace graphdb::prod
