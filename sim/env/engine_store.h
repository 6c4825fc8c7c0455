// EngineStore: what a node's engine leaves when the node dies, and what the
// engine of its next life is opened on. SimKvState is the model of it; the lane
// of //sim/rocks_lane has RocksDB over a file system that crashes.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/env/kv_engine.h"
#include "core/env/memory_sorter.h"
#include "core/env/random.h"
#include "core/env/time.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

struct KvFaults {
  Duration flush_latency_min = Duration::Milliseconds(1);
  Duration flush_latency_max = Duration::Milliseconds(30);
  uint32_t flush_error_ppm = 0;
  // The engine flushes by itself about every so many written bytes; 0: never.
  uint64_t flush_every_bytes = 256 << 10;
  uint32_t write_error_ppm = 0;  // sticky: every later Write fails
  uint32_t read_error_ppm = 0;   // a read finds damage, once
  uint32_t stall_ppm = 0;        // a Write takes up to stall_max, and the program with it
  Duration stall_max = Duration::Milliseconds(500);
  uint32_t behind_ppm = 0;  // after a Write the engine is Stalled for up to behind_max
  Duration behind_max = Duration::Seconds(2);
  Duration behind_until;  // likewise, but certainly and until then
  bool full = false;      // a flush finds no room, and no Write is taken after it

  Duration DrawFlushLatency(Random& random) const {
    if (flush_latency_max <= flush_latency_min) return flush_latency_min;
    return flush_latency_min + random.UniformDuration(flush_latency_max - flush_latency_min);
  }
  friend bool operator==(const KvFaults&, const KvFaults&) = default;
};

class BatchLoad final : public env::SortedLoad {
 public:
  absl::Status Add(absl::string_view key, absl::string_view value) override {
    if (!batch_.empty() && key <= batch_.ops().back().key) {
      return absl::InvalidArgumentError("the keys of a load must ascend");
    }
    batch_.Put(std::string(key), std::string(value));
    ended_ = false;
    return absl::OkStatus();
  }
  absl::Status EndRun() override {
    ended_ = true;
    return absl::OkStatus();
  }
  const env::KvBatch& batch() const { return batch_; }
  env::KvBatch Take() {
    GRAPHDB_CHECK(ended_) << "the last run of a load was not ended";
    return std::move(batch_);
  }

 private:
  env::KvBatch batch_;
  bool ended_ = true;
};

// An engine in a simulated world, which watches it.
class SimEngine : public env::KvEngine {
 public:
  // Sees each batch that Write took.
  using WriteListener = std::function<void(ShardId, LogIndex, const env::KvBatch&)>;
  void SetWriteListener(WriteListener listener) { write_listener_ = std::move(listener); }
  virtual bool flushing() const { return flushes_under_way_ > 0; }
  // A snapshot for an oracle, which has no effect on the node.
  virtual std::unique_ptr<env::KvReader> Peek() { return Snapshot(); }
  // Passes the batches that it has accepted on to its store.
  virtual void Drain() {}
  // While set, reads are those of an oracle: they are not counted and meet no faults.
  virtual void SetWatching(bool watching) const {}
  // Whether a read of this life was told of damage.
  virtual bool met_damage() const { return false; }
  // Whether it was written to although it had been Stalled since an earlier event.
  virtual bool written_while_stalled() const { return false; }
  // When the open snapshot that has been idle for longest was taken or last read. Unset if there is
  // none, or if the engine does not track them.
  virtual std::optional<Duration> IdlestSnapshot() const { return std::nullopt; }
  // A load is one batch here.
  std::unique_ptr<env::SortedLoad> NewLoad() override { return std::make_unique<BatchLoad>(); }
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override {
    GRAPHDB_COVER("sim_kv.ingested");
    done(Write(shard, index, static_cast<BatchLoad&>(*load).Take()));
  }
  std::unique_ptr<env::Sorter> NewSorter(size_t) override {
    return std::make_unique<env::MemorySorter>();
  }
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override {
    filters_[shard] = std::move(filter);
  }
  // Whether a filter selects the key.
  virtual bool MayDrop(absl::string_view key) const {
    return std::ranges::any_of(filters_, [key](const auto& of_shard) {
      const auto has_key = [key](const auto& range) {
        return range.first <= key && key < range.second;
      };
      const env::KvFilter* const filter = of_shard.second.get();
      return filter != nullptr && std::ranges::any_of(filter->ranges, has_key) &&
             filter->drops(key);
    });
  }

 protected:
  std::map<ShardId, std::shared_ptr<const env::KvFilter>> filters_;
  WriteListener write_listener_;
  uint32_t flushes_under_way_ = 0;
};

// Damage that a drill plants in the files of an engine.
struct Corruption {
  env::KvBatch changes;         // take effect silently: reads return them without an error
  bool fails_checksum = false;  // of Verify
  // Reads of these keys and those between them fail, and so does Verify. Empty: none.
  std::string unreadable_first = {};
  std::string unreadable_last = {};
};

class EngineStore {
 public:
  virtual ~EngineStore() = default;
  // One per life of the node; all references outlive it, and `faults` may change
  // while it runs. REQUIRES: Crash was called since the one before.
  virtual std::unique_ptr<SimEngine> Open(SimScheduler& scheduler, Random random,
                                          const KvFaults& faults) = 0;
  // The node died, and its engine is gone: decides what is kept.
  virtual void Crash(Random& random) = 0;
  // From now on a stretch of the keys that it holds can't be read. False where there is
  // none, or where the store has no such fault.
  virtual bool Damage(Random& random) { return false; }
  // It can be read again.
  virtual void EndDamage() {}
  // Replaces the faults of an earlier call. False if the store has no such fault.
  virtual bool Corrupt(Corruption corruption) { return false; }
  // Whether Corrupt has ever been called.
  virtual bool corrupted() const { return false; }
};

using EngineStoreFactory = std::function<std::unique_ptr<EngineStore>()>;

}  // namespace graphdb::sim
