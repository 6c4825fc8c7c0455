// WriteBackTable: an engine that collects small batches in memory, and writes them to the engine
// below it as one batch for each shard (rule L10, ADR 0125). A record that is written many times
// then costs one write, and an intent that is written and deleted costs none.
//
//   WriteBackTable table(engine, scheduler, process);
//   table.Write(shard, index, std::move(batch));  // reads through `table` see it at once
//
// Invariants:
//   1. It keeps the contract of env::KvEngine. A *drain* gives the engine all of a shard's
//      collected batches as one, with the last index, so a crash keeps a prefix of them.
//   2. The table is empty when the engine gets a Snapshot, a flush, a load, or a batch that
//      bypasses the table.
//   3. Between calls it holds fewer keys and bytes than its limits, and it holds a batch for at
//   most
//      `delay` unless the engine is stalled.
//   4. A drain that fails halts the process, because Write has already accepted its batches.
//
// Deterministic thread only. Snapshots are the engine's own.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/flat_map.h"
#include "core/env/env.h"
#include "core/env/kv_engine.h"
#include "core/storage/key_less.h"

namespace graphdb::storage {

struct WriteBackLimits {
  // A batch of more than a quarter of either limit bypasses the table.
  size_t keys = 1'500;
  size_t bytes = size_t{1} << 20;
  Duration delay = Duration::Milliseconds(100);
};

class WriteBackTable final : public env::KvEngine {
 public:
  // The references outlive the table, and the scheduler runs no event after it is destroyed.
  // Destroying it without a drain is like a crash.
  WriteBackTable(env::KvEngine& engine, env::Scheduler& scheduler, env::Process& process,
                 WriteBackLimits limits = {})
      : engine_(engine), scheduler_(scheduler), process_(process), limits_(limits) {}

  absl::Status Drain();
  // Like Snapshot, but without a drain, and not for a worker. The simulator's oracles use it.
  std::unique_ptr<env::KvReader> Peek();

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;
  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;
  std::unique_ptr<env::KvReader> Snapshot() override;
  void RequestFlush(Done done) override;
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override;

  void SetDurableListener(DurableListener listener) override {
    engine_.SetDurableListener(std::move(listener));
  }
  bool Stalled() const override { return engine_.Stalled(); }
  void LimitBackgroundWork(uint32_t percent) override { engine_.LimitBackgroundWork(percent); }
  bool AvoidDisk(bool avoid) const override { return engine_.AvoidDisk(avoid); }
  std::unique_ptr<env::SortedLoad> NewLoad() override { return engine_.NewLoad(); }
  std::unique_ptr<env::Sorter> NewSorter(size_t memory_bytes) override {
    return engine_.NewSorter(memory_bytes);
  }
  // After a failed drain the node stops, and no further filter matters.
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override {
    const bool drained = filter == nullptr || Drain().ok();
    engine_.DropInCompaction(shard, drained ? std::move(filter) : nullptr);
  }
  void Verify(env::KvVerification what, Done done) override {
    engine_.Verify(std::move(what), std::move(done));
  }

 private:
  struct Entry {
    std::optional<std::string> value;  // unset if the key is deleted
    ShardId shard;
    bool began_with_put = false;  // so the engine may not have the key
  };
  using Entries = std::map<std::string, Entry, KeyLess>;
  class MergedIterator;
  class MergedReader;

  bool Takes(const env::KvBatch& batch) const;
  // Returns false, and changes nothing, if another shard has written one of the keys.
  bool TryCollect(ShardId shard, env::KvBatch* batch);
  absl::Status WriteCollected();
  void DrainLater();

  env::KvEngine& engine_;
  env::Scheduler& scheduler_;
  env::Process& process_;
  const WriteBackLimits limits_;
  // Open iterators share it, and a write then makes a copy.
  std::shared_ptr<Entries> entries_ = std::make_shared<Entries>();
  FlatMap<ShardId, LogIndex> last_indexes_;  // of the shards with collected batches
  size_t bytes_ = 0;                         // of those batches
  bool drain_scheduled_ = false;
  absl::Status failure_;
};

}  // namespace graphdb::storage
