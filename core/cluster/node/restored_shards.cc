#include "core/cluster/node/restored_shards.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/env/workers.h"
#include "core/shard/cluster_version.h"
#include "core/shard/restored_data.h"
#include "core/storage/restore_marker.h"
#include "core/storage/slots.h"

namespace graphdb::cluster {
namespace {

// Each shard of a pass over the rows has a table file open.
constexpr Threshold kShardsPerPass{"restored-pass-shards", 64};
constexpr Threshold kRowsPerStep{"restored-step-rows", 1u << 16};
// An open table file keeps its filter and its index in memory.
constexpr uint64_t kRowsInOpenFilesMax = uint64_t{1} << 22;
// The founder's groups begin at this index. The meta group's tag orders all batches of this file.
constexpr LogIndex kFoundingIndex{1};

// One pass over the rows, which takes those of some consecutive shards.
class RowPass {
 public:
  struct Share {
    ShardId shard;
    std::unique_ptr<env::SortedLoad> load;  // null if the engine has none
    bool has_entries = false;
    shard::CountMap counts;
  };

  RowPass(env::KvEngine& engine, uint32_t num_shards, uint32_t first, uint32_t count)
      : reader_(engine.Snapshot()), shares_(count), by_slot_(kSlotCount, nullptr) {
    for (Share& share : shares_) {
      share.shard = ShardId(static_cast<uint16_t>(first++));
      share.load = engine.NewLoad();
      const storage::SlotSet slots = storage::SlotSet::EvenShare(share.shard, num_shards);
      for (const storage::SlotRange& span : slots.ranges()) {
        std::fill(by_slot_.begin() + span.first.value(), by_slot_.begin() + span.last.value() + 1,
                  &share);
      }
    }
  }

  // On a worker. Returns the entries that are in no load.
  absl::StatusOr<env::KvBatch> Step() {
    env::KvBatch unloaded;
    const std::unique_ptr<env::KvIterator> it = reader_->Iterate(unread_.begin, unread_.end);
    for (size_t rows = 0; it->Valid() && rows < kRowsPerStep(); it->Next(), ++rows) {
      GRAPHDB_ASSIGN_OR_RETURN(const shard::RestoredRowView row,
                               shard::ParseRestoredRow(it->key(), it->value()));
      GRAPHDB_RETURN_IF_ERROR(Add(row, &unloaded));
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
    unread_.begin = it->Valid() ? std::string(it->key()) : unread_.end;
    if (done()) GRAPHDB_RETURN_IF_ERROR(EndRuns());
    return unloaded;
  }

  bool done() const { return unread_.begin == unread_.end; }
  std::vector<Share>& shares() { return shares_; }

 private:
  absl::Status Add(const shard::RestoredRowView& row, env::KvBatch* unloaded) {
    if (by_slot_[row.slot.value()] == nullptr) return absl::OkStatus();
    Share& share = *by_slot_[row.slot.value()];
    if (row.tag == storage::Tag::kCount) {
      shard::AddRowToCounts(row, &share.counts);
      return absl::OkStatus();
    }
    std::string key = storage::ShardKey(row.tag, share.shard, row.suffix);
    if (share.load == nullptr) {
      unloaded->Put(std::move(key), std::string(row.value));
      return absl::OkStatus();
    }
    // The keys of the other shards lie between two tags.
    if (std::exchange(tag_, row.tag) != row.tag || ++open_rows_ > kRowsInOpenFilesMax) {
      GRAPHDB_RETURN_IF_ERROR(EndRuns());
    }
    share.has_entries = true;
    return share.load->Add(key, row.value);
  }

  absl::Status EndRuns() {
    open_rows_ = 0;
    for (Share& share : shares_) {
      if (share.has_entries) GRAPHDB_RETURN_IF_ERROR(share.load->EndRun());
    }
    return absl::OkStatus();
  }

  const std::unique_ptr<env::KvReader> reader_;
  std::vector<Share> shares_;
  std::vector<Share*> by_slot_;  // null for the slots of other shards
  storage::KeyRange unread_ = shard::RestoredRows();
  storage::Tag tag_ = storage::Tag::kPropertyIndex;
  uint64_t open_rows_ = 0;
};

Task<absl::Status> FillShards(const shard::RestoredData& data, uint32_t num_shards, uint32_t first,
                              env::Env& env) {
  const auto count = static_cast<uint32_t>(std::min<size_t>(kShardsPerPass(), num_shards - first));
  const auto pass = std::make_shared<RowPass>(env.kv, num_shards, first, count);
  while (!pass->done()) {
    const auto read = [pass] { return pass->Step(); };
    auto step = env::OnWorker(env.workers, env::Workers::Lane::kBackground, "restored.rows", read);
    GRAPHDB_CO_ASSIGN_OR_RETURN(env::KvBatch unloaded, co_await step);
    if (unloaded.ops().empty()) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(env.kv.Write(kMetaGroup, kFoundingIndex, std::move(unloaded)));
  }
  for (RowPass::Share& share : pass->shares()) {
    if (share.has_entries) {
      Completion<absl::Status> ingested;
      env.kv.Ingest(
          kMetaGroup, kFoundingIndex, std::move(share.load),
          [ingested](absl::Status status) mutable { ingested.Resolve(std::move(status)); });
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ingested);
    }
    env::KvBatch batch;
    shard::PutRestoredShard(data, share.shard, num_shards, share.counts, &batch);
    GRAPHDB_CO_RETURN_IF_ERROR(env.kv.Write(kMetaGroup, kFoundingIndex, std::move(batch)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillAllShards(const shard::RestoredData& data, uint32_t num_shards,
                                 env::Env& env) {
  GRAPHDB_COVER("cluster.restored_data_adopted");
  env.log.Log(env::LogLevel::kInfo, "bootstrap",
              "handing the restored indexes and counts to the shards");
  for (uint32_t first = 0; first < num_shards; first += static_cast<uint32_t>(kShardsPerPass())) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await FillShards(data, num_shards, first, env));
  }
  env::KvBatch meta;
  shard::PutRestoredKeySets(data, &meta);
  GRAPHDB_CO_RETURN_IF_ERROR(env.kv.Write(kMetaGroup, kFoundingIndex, std::move(meta)));
  Completion<absl::Status> flushed;
  env.kv.RequestFlush(
      [flushed](absl::Status status) mutable { flushed.Resolve(std::move(status)); });
  co_return co_await flushed;
}

}  // namespace

Task<absl::Status> AdoptRestoredData(const NodeOptions& options, env::Env& env) {
  if (!shard::Features{options.newest_version}.delta_counts) co_return absl::OkStatus();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto marker, storage::ReadRestoreMarker(env.kv));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto data, shard::ReadRestoredData(env.kv));
  if (!data.has_value()) co_return absl::OkStatus();
  // An earlier release may have changed the graph afterwards.
  if (marker.has_value() && shard::Describes(*data, *marker)) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await FillAllShards(*data, options.num_shards, env));
  }
  env::KvBatch batch;
  batch.Delete(shard::RestoredDataKey());
  const storage::KeyRange rows = shard::RestoredRows();
  batch.DeleteRange(rows.begin, rows.end);
  co_return env.kv.Write(kMetaGroup, kFoundingIndex, std::move(batch));
}

}  // namespace graphdb::cluster
