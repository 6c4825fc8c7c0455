// RecordCache: an engine that keeps in memory the few records which nearly every log entry reads:
// a shard's state, its list of filter intents, its counts, the indexes of a label, and what it has
// dropped of a session.
//
// Every commit also looks for records that seldom exist: the retry records of its session and
// sequence, and the record of its transaction. The keys of such a *series* differ in a number at
// their end, and the cache remembers from which number on the series has no record.
// UnusedIds does the same for the ids of new nodes and relationships, and DeadSpans for the ranges
// that reads have found dead.
//
// Invariants:
//   1. Get and Iterate return what the engine would. Every write of the node passes through here.
//   2. It holds at most kRecordsMax records and kSeriesMax series.
//
// Deterministic thread only. Snapshots are the engine's own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/lookup_map.h"
#include "core/cluster/replica/unused_ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/dead_spans.h"

namespace graphdb::cluster {

class RecordCache final : public env::KvEngine {
 public:
  static constexpr size_t kRecordsMax = 4096;
  static constexpr size_t kSeriesMax = 50'000;

  explicit RecordCache(env::KvEngine& engine) : engine_(engine) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  // Whether a read would answer from memory with anything but `value`.
  bool Contradicts(absl::string_view key, absl::string_view value) const;
  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;

  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;
  storage::DeadSpans* dead_spans() const override { return &dead_spans_; }
  std::unique_ptr<env::KvReader> Snapshot() override { return engine_.Snapshot(); }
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
    dead_spans_.BeginIngestion();
    engine_.Ingest(shard, index, std::move(load),
                   [this, done = std::move(done)](absl::Status status) mutable {
                     Clear();
                     dead_spans_.EndIngestion();
                     done(std::move(status));
                   });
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
  absl::StatusOr<std::optional<std::string>> GetOfSeries(absl::string_view key) const;
  void NoteInSeries(absl::string_view key);
  void Clear();

  env::KvEngine& engine_;
  mutable LookupMap<std::string, std::optional<std::string>> records_;
  // By key without its number. Unset until a search has found the end of the series.
  mutable LookupMap<std::string, std::optional<uint64_t>> absent_from_;
  mutable UnusedIds unused_ids_;
  mutable storage::DeadSpans dead_spans_;
};

}  // namespace graphdb::cluster
