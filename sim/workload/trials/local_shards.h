// LocalShards: one gateway and the leaders of a few shards on one engine, in virtual time. There is
// no Raft and no message is lost, so a transaction costs microseconds. The sizes of pages, pieces
// and caches are drawn.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "core/storage/adjacency_cache.h"
#include "core/storage/memory_kv.h"
#include "core/txn/client/shard_client.h"
#include "core/txn/client/transaction_manager.h"
#include "core/txn/leader/shard_leader.h"
#include "sim/workload/trials/report.h"

namespace graphdb::sim {

// With pages and pieces of drawn sizes.
txn::TransactionLimits DrawPageLimits(Random& rng);

class LocalShards final : public txn::ShardClient {
 public:
  // After this time without a request, all versions but the newest may have been collected.
  static constexpr Duration kCollectedAfter = Duration::Seconds(150);

  LocalShards(Random& rng, const txn::TransactionLimits& limits);

  // Founds the shards, runs the task and checks the stored indexes. Call it once.
  void Run(Task<void> task, TrialReport& report);

  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId shard, v1::ShardRequest request) override;
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override { co_return Timestamp(++issued_); }
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t count) override;
  uint32_t ClusterVersion() const override { return shard::kNewestClusterVersion; }
  Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Schema() override { co_return schema_; }
  Task<void> Sleep(Duration duration) override;
  Instant Now() const override { return now_; }
  const shard::ShardMap& map() const override { return map_; }

  txn::TransactionManager& manager() { return manager_; }
  // One that only reads, at a timestamp that has been issued.
  std::unique_ptr<txn::DistributedTransaction> ReaderAt(Timestamp ts);
  Timestamp NewTimestamp() { return Timestamp(++issued_); }

  const v1::Schema& schema() const { return *schema_; }
  // Gives the schema the next revision, and hands it to the shards and the gateway.
  Task<void> Publish(v1::Schema schema);
  ShardId AnyShard() { return OneOf(rng_, map_.shards()).shard; }
  const shard::ShardStateView& state(ShardId shard) const;
  Task<void> Build(ShardId shard, v1::BuildStep step);
  Task<void> FinishBuilds();
  bool IsBuilt() const;
  // The shard's leader loses what it keeps in memory.
  Task<void> ElectAgain(ShardId shard);

 private:
  struct Replica {
    storage::AdjacencyCache cache{8};
    std::unique_ptr<txn::ShardLeader> leader;
    Term term;
    LogIndex applied;
  };

  void After(Duration delay, std::function<void()> action);
  void RunNextAction();
  Task<void> FoundAndRun(Task<void> task);
  Task<void> Control(ShardId shard, v1::ShardControl control);
  void Step(ShardId shard, txn::ShardEvent event);
  void StepSoon(ShardId shard, txn::ShardEvent event);
  void Carry(ShardId shard, txn::ShardEffect effect);
  void Answer(uint64_t id, v1::ShardResponse response);
  void Apply(ShardId shard, Term term, const std::string& command);

  Random& rng_;
  const shard::ShardMap map_;
  const shard::ShardPages pages_;
  storage::MemoryKv engine_;
  std::deque<Replica> replicas_;
  std::shared_ptr<const v1::Schema> schema_ = std::make_shared<const v1::Schema>();
  std::multimap<Instant, std::function<void()>> actions_;
  std::map<uint64_t, Completion<v1::ShardResponse>> replies_;
  Instant now_;
  uint64_t issued_ = 0;
  uint64_t allocated_ = 0;
  uint64_t requests_ = 0;
  bool closed_ = false;
  txn::TransactionManager manager_;
};

}  // namespace graphdb::sim
