// WriteBackEngine: a simulated engine behind the server's write-back table. Oracles watch it from
// above, as the node sees it: they get each entry's batch, and their reads include the table.
// Faults and crashes act on the engine below.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/storage/write_back_table.h"
#include "sim/env/engine_store.h"

namespace graphdb::sim {

class WriteBackEngine final : public SimEngine {
 public:
  WriteBackEngine(std::unique_ptr<SimEngine> engine, SimScheduler& scheduler, env::Process& process,
                  storage::WriteBackLimits limits)
      : engine_(std::move(engine)),
        scheduler_(scheduler),
        table_(*engine_, scheduler, process, limits) {}

  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override {
    if (!Announce(shard, index, batch)) return absl::AbortedError("engine: the node has halted");
    return table_.Write(shard, index, std::move(batch));
  }
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override {
    if (!Announce(shard, index, static_cast<const BatchLoad&>(*load).batch())) return;
    table_.Ingest(shard, index, std::move(load), std::move(done));
  }

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return table_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return table_.Iterate(lower, upper);
  }
  std::unique_ptr<env::KvReader> Snapshot() override { return table_.Snapshot(); }
  void RequestFlush(Done done) override { table_.RequestFlush(std::move(done)); }
  void SetDurableListener(DurableListener listener) override {
    table_.SetDurableListener(std::move(listener));
  }
  bool Stalled() const override { return table_.Stalled(); }
  void LimitBackgroundWork(uint32_t percent) override { table_.LimitBackgroundWork(percent); }
  bool AvoidDisk(bool avoid) const override { return table_.AvoidDisk(avoid); }
  std::unique_ptr<env::SortedLoad> NewLoad() override { return table_.NewLoad(); }
  std::unique_ptr<env::Sorter> NewSorter(size_t bytes) override { return table_.NewSorter(bytes); }
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override {
    table_.DropInCompaction(shard, std::move(filter));
  }
  bool MayDrop(absl::string_view key) const override { return engine_->MayDrop(key); }
  void Verify(env::KvVerification what, Done done) override {
    table_.Verify(std::move(what), std::move(done));
  }

  std::unique_ptr<env::KvReader> Peek() override { return table_.Peek(); }
  void Drain() override { table_.Drain().IgnoreError(); }
  bool flushing() const override { return engine_->flushing(); }
  void SetWatching(bool watching) const override { engine_->SetWatching(watching); }
  bool met_damage() const override { return engine_->met_damage(); }
  std::optional<Duration> IdlestSnapshot() const override { return engine_->IdlestSnapshot(); }
  // A drain may happen during a stall, because the table's size is bounded.
  bool written_while_stalled() const override { return written_while_stalled_; }

 private:
  // Returns false if the node has halted in this event.
  bool Announce(ShardId shard, LogIndex index, const env::KvBatch& batch) {
    if (!scheduler_.loop().Alive(scheduler_.life())) return false;
    if (Stalled() && shard != kMetaGroup) written_while_stalled_ = true;
    SetWatching(true);
    if (write_listener_) write_listener_(shard, index, batch);
    SetWatching(false);
    return true;
  }

  const std::unique_ptr<SimEngine> engine_;
  SimScheduler& scheduler_;
  storage::WriteBackTable table_;
  bool written_while_stalled_ = false;
};

}  // namespace graphdb::sim
