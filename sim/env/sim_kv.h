// SimKv: env::KvEngine as a model of RocksDB without its WAL, over a store
// (SimKvState) that survives the node.
//
//   SimKvState store;
//   SimKv kv(scheduler, store, rng, faults);   // one per incarnation
//   ...
//   store.Crash(rng);                          // each shard keeps a prefix of its batches
//
// Invariants:
//   1. The map with its pending batches reverted is the state that a flush completed.
//   2. A crash keeps, per shard, a prefix of the un-flushed batches, drawn per
//      shard on its own; a batch is kept whole or not at all. Batches of
//      different shards touch different keys.
//   3. No draw depends on sizes of C++ containers or on addresses.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/env/durable_tokens.h"
#include "core/env/kv_engine.h"
#include "core/env/random.h"
#include "sim/env/engine_reads.h"
#include "sim/env/engine_store.h"
#include "sim/env/sim_scheduler.h"
#include "sim/env/versioned_map.h"

namespace graphdb::sim {

// What outlives the node.
class SimKvState final : public EngineStore {
 public:
  std::unique_ptr<SimEngine> Open(SimScheduler& scheduler, Random random,
                                  const KvFaults& faults) override;
  // Each shard keeps a random prefix of its un-flushed batches.
  void Crash(Random& random) override;
  bool Damage(Random& random) override;
  void EndDamage() override { damage_.last.clear(); }
  bool Corrupt(Corruption corruption) override;
  bool corrupted() const override { return corrupted_; }

 private:
  friend class SimKv;

  struct Pending {
    uint64_t sequence = 0;
    ShardId shard;
    VersionedMap::Undo undo;
  };
  void FlushThrough(uint64_t sequence);
  std::set<std::string> FlushedKeys() const;

  // Shared with readers, which may outlive the store.
  std::shared_ptr<VersionedMap> versions_ = std::make_shared<VersionedMap>();
  std::deque<Pending> pending_;
  uint64_t questions_ = 0;  // asked of Choices
  uint64_t stalls_asked_ = 0;
  uint64_t behind_asked_ = 0;
  EngineDamage damage_;
  bool corrupted_ = false;
  bool fails_checksum_ = false;
};

class SimKv final : public SimEngine {
 public:
  // All references outlive the engine; `faults` may change while it runs.
  SimKv(SimScheduler& scheduler, SimKvState& state, Random random, const KvFaults& faults);

  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;
  std::unique_ptr<env::KvReader> Snapshot() override;
  void RequestFlush(Done done) override;
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override;
  std::unique_ptr<env::Sorter> NewSorter(size_t memory_bytes) override;
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override;
  void Verify(env::KvVerification what, Done done) override;
  void SetDurableListener(DurableListener listener) override { listener_ = std::move(listener); }
  void SetWatching(bool watching) const override { reads_->SetWatching(watching); }
  bool met_damage() const override { return reads_->met_damage(); }
  bool Stalled() const override { return stalled_; }
  bool AvoidDisk(bool avoid) const override { return reads_->AvoidDisk(avoid); }
  bool written_while_stalled() const override { return written_while_stalled_; }
  std::optional<Duration> IdlestSnapshot() const override;
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;

 private:
  bool Happens(ChoiceKind kind, uint32_t ppm);
  void MaybeStall();
  void EndStallAfter(Duration time);
  void MaybeFallBehind(const env::KvBatch& batch);
  // Removes some of the keys of the filter after a while, and then more, until none is left.
  void CompactLater(ShardId shard, std::shared_ptr<const env::KvFilter> filter, Random random);
  std::vector<std::string> KeysOf(const env::KvFilter& filter) const;
  void FinishFlush(uint64_t sequence, absl::Status status, Done done);

  SimScheduler& scheduler_;
  SimKvState& state_;
  Random random_;
  const KvFaults& faults_;
  const std::unique_ptr<EngineReads> reads_;
  std::vector<std::weak_ptr<const Duration>> snapshot_uses_;  // expire with their snapshots
  env::DurableTokens tokens_;
  DurableListener listener_;
  absl::Status sticky_;
  uint64_t written_ = 0;  // batches
  uint64_t bytes_since_flush_ = 0;
  uint64_t bytes_until_flush_ = 0;
  bool falling_behind_ = false;  // from the Write that causes a stall to its end
  bool stalled_ = false;
  bool written_while_stalled_ = false;
};

}  // namespace graphdb::sim
