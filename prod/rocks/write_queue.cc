#include "prod/rocks/write_queue.h"

#include <pthread.h>

#include <utility>

#include "absl/hash/hash.h"
#include "core/base/status_macros.h"
#include "prod/rocks/iterator_pool.h"

namespace graphdb::prod {
namespace {

constexpr size_t kQueuedBatchesMax = 16;
constexpr size_t kQueuedBytesMax = size_t{2} << 20;

size_t HashOfPrefix(absl::string_view key) {
  return absl::Hash<absl::string_view>()(key.substr(0, kElementPrefixBytes));
}

}  // namespace

WriteQueue::WriteQueue(Write write, Written written)
    : write_(std::move(write)), written_(std::move(written)), thread_([this] { Run(); }) {}

WriteQueue::~WriteQueue() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

bool WriteQueue::Takes(const env::KvBatch& batch) {
  return !AwaitAllBut(queued_.size()).ok() || !queued_.empty() || batch.ops().size() >= kOpsMin;
}

absl::Status WriteQueue::Push(ShardId shard, LogIndex index, env::KvBatch batch) {
  GRAPHDB_RETURN_IF_ERROR(failure_);
  while (queued_.size() >= kQueuedBatchesMax || queued_bytes_ >= kQueuedBytesMax) {
    GRAPHDB_RETURN_IF_ERROR(AwaitAllBut(queued_.size() - 1));
  }
  Queued& queued = queued_.emplace_back(Queued{shard, index});
  queued.prefixes.reserve(batch.ops().size());
  for (const env::KvBatch::Op& op : batch.ops()) {
    queued.bytes += op.key.size() + op.value.size();
    queued.deletes_range = queued.deletes_range || op.kind == env::KvBatch::Kind::kDeleteRange;
    queued.prefixes.insert(HashOfPrefix(op.key));
  }
  queued_bytes_ += queued.bytes;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    batches_.push_back(std::move(batch));
  }
  changed_.notify_all();
  return absl::OkStatus();
}

absl::Status WriteQueue::AwaitPrefix(absl::string_view key) {
  if (queued_.empty()) return failure_;
  const size_t hash = HashOfPrefix(key);
  for (size_t later = 0; later < queued_.size(); ++later) {
    const Queued& queued = queued_[queued_.size() - 1 - later];
    if (queued.deletes_range || queued.prefixes.contains(hash)) return AwaitAllBut(later);
  }
  return failure_;
}

absl::Status WriteQueue::AwaitAllBut(size_t count) {
  if (queued_.empty()) return failure_;
  std::vector<absl::StatusOr<uint64_t>> results;
  {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [&] { return queued_.size() - results_.size() <= count; });
    results.swap(results_);
  }
  for (const absl::StatusOr<uint64_t>& sequence : results) {
    failure_.Update(sequence.status());
    if (sequence.ok()) written_(*sequence, queued_.front().shard, queued_.front().index);
    queued_bytes_ -= queued_.front().bytes;
    queued_.pop_front();
  }
  return failure_;
}

void WriteQueue::Run() {
  pthread_setname_np(pthread_self(), "graphdb-insert");
  absl::StatusOr<uint64_t> result = uint64_t{0};
  std::unique_lock<std::mutex> lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stop_ || !batches_.empty(); });
    if (batches_.empty()) return;
    {
      const env::KvBatch batch = std::move(batches_.front());
      batches_.pop_front();
      lock.unlock();
      if (result.ok()) result = write_(batch);
    }
    lock.lock();
    results_.push_back(result);
    changed_.notify_all();
  }
}

}  // namespace graphdb::prod
