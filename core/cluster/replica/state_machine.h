// StateMachine: what a group host applies entries to: a shard's machine or the
// meta group's. Implemented in core/cluster around the actors of core/shard and
// core/txn.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/env/task.h"
#include "core/raft/types.h"
#include "core/storage/keys.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

struct PreparedLoad {
  // With its last run ended; null if there is nothing to add. It holds no key that the entry's
  // batch writes, and no record of RecordCache.
  std::unique_ptr<env::SortedLoad> entries;
  // What the entry's batch must know of the preparation. It is the same on all replicas.
  std::string note;
  // If set, it is called as soon as the engine has the entries.
  std::function<void()> on_ingested = nullptr;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Adds to `batch` what the entry changes. The host adds the applied record and
  // writes the batch, so both are kept or lost together (rule L5). Called for
  // kNormal entries, in order, on every replica. An error stops the node: the
  // entry is of an unknown kind or the engine is damaged.
  virtual absl::Status Apply(const raft::Entry& entry, env::KvBatch* batch) = 0;
  // As Apply, but returns false and changes nothing except `batch` if the entry would wait for the
  // disk. The group then applies nothing else until the host has called Prefetch and Apply.
  virtual absl::StatusOr<bool> ApplyFromMemory(const raft::Entry& entry, env::KvBatch* batch) {
    const absl::Status applied = Apply(entry, batch);
    if (!applied.ok()) return applied;
    return true;
  }
  // Brings what the entry reads into memory. `entry` outlives the task.
  virtual Task<void> Prefetch(const raft::Entry& entry) { co_return; }
  // The same as Apply for an entry of Raft's own (kNoop, kConfig).
  virtual void Advance(const raft::Entry& entry, env::KvBatch* batch) = 0;
  // The batch of this entry (of any kind) is written: answer who waits for it.
  virtual void Applied(const raft::Entry& entry) = 0;

  // Whether this kNormal entry, which is the next, adds keys as a sorted load (entry_load.h). The
  // answer is the same on all replicas. If so, the group applies nothing else until the host has
  // called PrepareLoad, ingested the load, and called ApplyLoaded in place of Apply.
  virtual bool NeedsLoad(const raft::Entry& entry) { return false; }
  // The engine may already hold the load. After kResourceExhausted the host calls it again; any
  // other error stops the node. `entry` outlives the task.
  virtual Task<absl::StatusOr<PreparedLoad>> PrepareLoad(const raft::Entry& entry) {
    co_return PreparedLoad();
  }
  virtual absl::Status ApplyLoaded(const raft::Entry& entry, const std::string& note,
                                   env::KvBatch* batch) {
    return Apply(entry, batch);
  }

  virtual void BecameLeader(Term term) = 0;
  // The leader is about to hand over. Its successor will have what it proposes now.
  virtual void BeforeTransfer() {}
  virtual void LostLeadership(Term term) = 0;
  virtual void ReadReady(raft::ReadId id, LogIndex index) = 0;
  virtual void ReadFailed(raft::ReadId id) = 0;

  // Every key this group owns, its own records included, sorted and disjoint:
  // what a snapshot of the group holds and an install replaces.
  virtual std::vector<storage::KeyRange> OwnedRanges() const = 0;
  // The engine's content was replaced by an installed snapshot. An error stops the node:
  // this program doesn't know the cluster version of that state.
  virtual absl::Status Restored() = 0;
  virtual void Describe(v1::RaftGroupStats* stats) const {}
};

}  // namespace graphdb::cluster
