// KvEngine: the ordered key-value store under the state machines of a node
// (RocksDB in prod, without its WAL: rule L5).
//
//   KvBatch batch; batch.Put(key, value); batch.DeleteRange(a, b);
//   engine.Write(shard, applied_index, std::move(batch));
//
// Contract:
//   1. Write applies a batch at once and whole: later reads see all of it.
//   2. A batch is tagged (shard, index), index never falling within a shard. At
//      a crash each shard keeps a prefix of its batches that is at least what
//      was reported durable; different shards may keep different prefixes.
//   3. The durable listener is told, as an event, the highest index per shard
//      that no crash will lose. RequestFlush makes everything written so far
//      durable and then reports it; it may fail, and may be asked for again.
//   4. A snapshot sees exactly the batches written before it was taken. It must
//      be released (destroyed) before the engine is.
//   5. No size, estimate or statistic is visible here: replicas would differ. The exception,
//      passed_deletions, may affect only speed.
//   6. Damage is reported as kDataLoss, never as other bytes: by the status of a
//      Get or of an iterator that ends there.
//   7. Write does not wait for flushes or compactions. An engine that has fallen
//      behind reports Stalled, and the caller postpones what it would write.
//
// Faults an implementation may show: loss of un-flushed suffixes (rule 2), late
// completions; a write that stalls, and the whole program with it; a flush that
// fails; a full disk (kResourceExhausted from a flush, and from every Write after
// it); sticky errors; a read that fails, once or for good.
//
// Called on the node's deterministic thread only; so are listener and completions.
// A snapshot and its iterators may be read on a worker.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/sorter.h"

namespace graphdb::storage {
class DeadSpans;
}  // namespace graphdb::storage

namespace graphdb::env {

// Changes that happen together, in the order in which they were added.
class KvBatch {
 public:
  enum class Kind : uint8_t { kPut, kDelete, kDeleteRange };
  struct Op {
    Kind kind;
    std::string key;
    std::string value;  // kDeleteRange: the end of the range, exclusive
  };

  void Put(std::string key, std::string value) {
    Add(Kind::kPut, std::move(key), std::move(value));
  }
  void Delete(std::string key) { Add(Kind::kDelete, std::move(key), {}); }
  void DeleteRange(std::string begin, std::string end) {
    Add(Kind::kDeleteRange, std::move(begin), std::move(end));
  }
  const std::vector<Op>& ops() const { return ops_; }
  std::vector<Op> TakeOps() && { return std::move(ops_); }
  bool empty() const { return ops_.empty(); }
  // Says that a deletion may remove the newest version of a key, which revives the one before it.
  void AllowRollBack() { may_roll_back_ = true; }
  bool may_roll_back() const { return may_roll_back_; }

 private:
  void Add(Kind kind, std::string&& key, std::string&& value) {
    constexpr size_t kUsualOps = 6;
    if (ops_.empty()) ops_.reserve(kUsualOps);
    ops_.emplace_back(kind, std::move(key), std::move(value));
  }

  std::vector<Op> ops_;
  bool may_roll_back_ = false;
};

// Forward iteration over [lower, upper) of a fixed state.
class KvIterator {
 public:
  virtual ~KvIterator() = default;
  virtual void Seek(absl::string_view key) = 0;  // first key >= `key`
  virtual bool Valid() const = 0;
  virtual void Next() = 0;
  virtual absl::string_view key() const = 0;
  virtual absl::string_view value() const = 0;
  // Not OK where Valid() turned false because of damage.
  virtual absl::Status status() const = 0;
  // An estimate of the deleted keys that the last move, or the first positioning, had to pass.
  virtual uint64_t passed_deletions() const { return 0; }
};

// What can be read: the engine's present state or a snapshot of it.
class KvReader {
 public:
  virtual ~KvReader() = default;
  virtual absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const = 0;
  // Positioned at the first key of [lower, upper).
  virtual std::unique_ptr<KvIterator> Iterate(absl::string_view lower,
                                              absl::string_view upper) const = 0;
  // What earlier reads have found out about this state. Null unless a layer above the engine keeps
  // it.
  virtual storage::DeadSpans* dead_spans() const { return nullptr; }
};

// Collects entries outside the engine, for KvEngine::Ingest. Its methods may be called on a worker,
// one at a time. Destroying it, or a crash, discards the entries.
class SortedLoad {
 public:
  virtual ~SortedLoad() = default;
  // Keys must ascend.
  virtual absl::Status Add(absl::string_view key, absl::string_view value) = 0;
  // Required after the last entry, and useful where other keys of the engine lie in between.
  virtual absl::Status EndRun() = 0;
};

struct KvVerification {
  uint64_t bytes_per_second = 0;  // 0 means no limit
  // Only the files that overlap one of these ranges [first, second). All files if there is none.
  std::vector<std::pair<std::string, std::string>> ranges = {};
};

// Keys that nobody will read again.
struct KvFilter {
  std::vector<std::pair<std::string, std::string>> ranges;  // [first, second), which hold them all
  // It is called for keys in those ranges, on any thread.
  std::function<bool(absl::string_view key)> drops;
};

class KvEngine : public KvReader {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;
  using DurableListener = absl::AnyInvocable<void(ShardId shard, LogIndex through)>;

  virtual absl::Status Write(ShardId shard, LogIndex index, KvBatch batch) = 0;
  virtual std::unique_ptr<KvReader> Snapshot() = 0;
  virtual void RequestFlush(Done done) = 0;
  virtual void SetDurableListener(DurableListener listener) = 0;
  // Changes at any time and without an event, so the caller polls.
  virtual bool Stalled() const { return false; }
  // Compactions and verifications with a rate may use this share of one processor, unless that
  // would stall the engine. 0 means no limit, as at the start.
  virtual void LimitBackgroundWork(uint32_t percent) {}
  // While `avoid` is set, a read on the deterministic thread that would wait for the disk fails
  // with kCancelled, which is no damage. Returns whether one has failed since the previous call.
  virtual bool AvoidDisk(bool avoid) const { return false; }
  // Null if the engine can only Write.
  virtual std::unique_ptr<SortedLoad> NewLoad() { return nullptr; }
  // Adds the entries of a load of this engine as a batch would, by the time of `done`. A crash may
  // keep them and lose earlier batches, so the caller flushes those first.
  virtual void Ingest(ShardId shard, LogIndex index, std::unique_ptr<SortedLoad> load, Done done) {
    done(absl::UnimplementedError("this engine has no loads"));
  }
  // Its scratch space is on the engine's disk. Null if the engine has no loads.
  virtual std::unique_ptr<Sorter> NewSorter(size_t memory_bytes) { return nullptr; }
  // Lets compaction remove the keys that `filter` selects, in any order and also from snapshots.
  // That begins only when the earlier batches are durable and the earlier snapshots are released.
  // It replaces the shard's filter, and does not survive a crash. After a call with null, keys that
  // are written later are safe.
  virtual void DropInCompaction(ShardId shard, std::shared_ptr<const KvFilter> filter) {}
  // Reads stored files in the background, past any cache, and compares them with their checksums.
  // `done` gets kDataLoss with the name of the first damaged file; other errors are no evidence of
  // damage. A verification without a limit on its rate never waits for one with a limit.
  virtual void Verify(KvVerification what, Done done) { done(absl::OkStatus()); }
};

}  // namespace graphdb::env
