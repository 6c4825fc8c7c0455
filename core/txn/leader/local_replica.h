// LocalReplica: the part of a ShardLeader that outlives a leadership. It gives access to what the
// replica has applied, and to the outbox.
//
// Invariant: state() is current only while the replica leads.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "core/shard/intents.h"
#include "core/txn/leader/outbox.h"
#include "core/txn/leader/search_memory.h"
#include "core/txn/leader/shard_leader.h"
#include "proto/records.pb.h"

namespace graphdb::txn {

inline bool IsDecided(v1::TxnState state) {
  return state == v1::TXN_COMMITTED || state == v1::TXN_ABORTED || state == v1::TXN_RESOLVED;
}

class LocalReplica {
 public:
  LocalReplica(ShardLeaderOptions options, const env::KvEngine& engine,
               storage::AdjacencyCache& cache)
      : options_(std::move(options)),
        engine_(engine),
        cache_(cache),
        searches_(std::make_shared<SearchMemory>(
            SearchMemory{{options_.vector_cache_bytes, options_.cache_files},
                         shard::PostingCache(options_.posting_cache_bytes, options_.workers)})) {}

  const ShardLeaderOptions& options() const { return options_; }
  const env::KvEngine& engine() const { return engine_; }
  storage::AdjacencyCache& cache() { return cache_; }
  // A read on a worker may outlive the replica.
  const std::shared_ptr<SearchMemory>& searches() { return searches_; }
  Outbox& outbox() { return outbox_; }

  const shard::ShardStateView& state() const { return state_; }
  absl::Status LoadState();
  // After damage, the shard counts as not founded and refuses every request.
  void ForgetState() { state_ = shard::ShardStateView(); }

  LogIndex applied() const { return applied_; }
  void NoteApplied(LogIndex index) { applied_ = index; }

  // The highest timestamp that the oracle is known to have issued.
  Timestamp newest_issued() const { return seen_; }
  void NoteIssued(Timestamp ts) { seen_ = std::max(seen_, ts); }

  shard::IntentFinder Intents() const;
  // Returns the record of a transaction that is prepared here in pieces.
  std::optional<v1::PreparedRecord> InPieces(Timestamp start_ts) const;
  bool IsResolving(Timestamp start_ts) const;

 private:
  const ShardLeaderOptions options_;
  const env::KvEngine& engine_;
  storage::AdjacencyCache& cache_;
  const std::shared_ptr<SearchMemory> searches_;
  Outbox outbox_;
  shard::ShardStateView state_;
  LogIndex applied_;
  Timestamp seen_;
};

}  // namespace graphdb::txn
