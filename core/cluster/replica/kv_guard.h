// KvGuard: a node's engine, of which a failed read stops the node.
//
//   KvGuard kv(env.kv, env.process);  // everything of the node reads through it
//
// A replica whose engine can't be read answers nobody as long as it runs, and
// keeps the good ones from answering: as a leader it refuses every read that
// meets the damage, and yet its beats say that all is well. Readers are many, so
// it is decided here, once: the process halts with the engine's own error, and
// the other nodes take over.
//
// Invariants:
//   1. A read that fails halts the process before its caller hears of it; the
//      caller gets the error, too, and what it does with it has no effect.
//   2. Snapshots and iterators are guarded like the engine they come from.
//   3. Neither a verification that fails nor a read that AvoidDisk refuses halts the process.
//
// Deterministic thread only, except that a worker may read a snapshot.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/replica/record_cache.h"
#include "core/env/env.h"

namespace graphdb::cluster {

class KvGuard final : public env::KvEngine {
 public:
  using WriteObserver = std::function<void(ShardId shard, LogIndex index)>;

  // Both outlive the guard and every reader it gave out.
  KvGuard(env::KvEngine& engine, env::Process& process) : engine_(engine), process_(process) {}
  KvGuard(const KvGuard&) = delete;

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;
  std::unique_ptr<env::KvReader> Snapshot() override;
  // A write that fails is its caller's to judge: it knows what it was for.
  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;
  // It is called after each successful Write, and may only take snapshots. Null removes it.
  void SetWriteObserver(WriteObserver observer) { observer_ = std::move(observer); }
  void RequestFlush(Done done) override { engine_.RequestFlush(std::move(done)); }
  void SetDurableListener(DurableListener listener) override {
    engine_.SetDurableListener(std::move(listener));
  }
  bool Stalled() const override { return engine_.Stalled(); }
  void LimitBackgroundWork(uint32_t percent) override { engine_.LimitBackgroundWork(percent); }
  bool AvoidDisk(bool avoid) const override { return engine_.AvoidDisk(avoid); }
  std::unique_ptr<env::SortedLoad> NewLoad() override { return engine_.NewLoad(); }
  void Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
              Done done) override {
    engine_.Ingest(shard, index, std::move(load), std::move(done));
  }
  std::unique_ptr<env::Sorter> NewSorter(size_t memory_bytes) override {
    return engine_.NewSorter(memory_bytes);
  }
  void DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) override {
    engine_.DropInCompaction(shard, std::move(filter));
  }
  void Verify(env::KvVerification what, Done done) override {
    engine_.Verify(std::move(what), std::move(done));
  }

 private:
  env::KvEngine& engine_;
  env::Process& process_;
  WriteObserver observer_;
};

// The ports of a node, with its engine under guard and behind the record cache.
class GuardedEnv {
 public:
  explicit GuardedEnv(const env::Env& env)
      : kv_(env.kv, env.process),
        records_(kv_),
        env_{env.clock,     env.scheduler,     env.network,     env.disk,   records_,
             env.random,    env.log,           env.process,     env.remote, env.workers,
             env.csv_files, env.object_stores, env.cache_files, env.loops} {}
  GuardedEnv(const GuardedEnv&) = delete;

  env::Env& get() { return env_; }
  KvGuard& guard() { return kv_; }
  const RecordCache& records() const { return records_; }

 private:
  KvGuard kv_;
  RecordCache records_;
  env::Env env_;
};

}  // namespace graphdb::cluster
