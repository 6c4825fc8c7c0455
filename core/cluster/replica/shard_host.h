// ShardHost: the state machine and the serving side of one shard's replica,
// hosted on its group: carries the effects of txn::ShardLeader out and brings
// the answers back in (contract H1-H4 of core/txn/leader/shard_leader.h).
//
// Invariants:
//   1. The actor is stepped one event at a time; what a step causes at once is
//      queued behind it.
//   2. Client work is refused until a majority of the configured peers vote in
//      this group (rule I1).
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/lookup_map.h"
#include "core/cluster/replica/background_budget.h"
#include "core/cluster/replica/digest_scanner.h"
#include "core/cluster/replica/group_host.h"
#include "core/cluster/replica/hold_clock.h"
#include "core/cluster/replica/index_parts.h"
#include "core/cluster/replica/key_dropper.h"
#include "core/cluster/replica/run_loader.h"
#include "core/cluster/replica/state_machine.h"
#include "core/cluster/topology/router.h"
#include "core/env/inbox.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/adjacency_cache.h"
#include "core/storage/node_cache.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::cluster {

class ShardHost final : public StateMachine {
 public:
  using Reply = absl::AnyInvocable<void(v1::ShardResponse)>;

  // What the shards of a node have in common.
  struct Shared {
    storage::AdjacencyCache& cache;
    storage::NodeCache& nodes;
    IndexParts& parts;
    BackgroundBudget& budget;
  };

  ShardHost(const NodeOptions& options, env::Env& env, GroupHost& group, Router& router,
            Shared shared);

  void Serve(v1::ShardRequest&& request, Reply reply, const raft::Witness& witness = {});

  absl::Status Apply(const raft::Entry& entry, env::KvBatch* batch) override;
  absl::StatusOr<bool> ApplyFromMemory(const raft::Entry& entry, env::KvBatch* batch) override;
  Task<void> Prefetch(const raft::Entry& entry) override;
  void Advance(const raft::Entry& entry, env::KvBatch* batch) override;
  void Applied(const raft::Entry& entry) override;
  bool NeedsLoad(const raft::Entry& entry) override;
  Task<absl::StatusOr<PreparedLoad>> PrepareLoad(const raft::Entry& entry) override;
  absl::Status ApplyLoaded(const raft::Entry& entry, const std::string& note,
                           env::KvBatch* batch) override;
  void BecameLeader(Term term) override;
  void LostLeadership(Term term) override;
  void ReadReady(raft::ReadId id, LogIndex index) override;
  void ReadFailed(raft::ReadId id) override;
  std::vector<storage::KeyRange> OwnedRanges() const override;
  absl::Status Restored() override;
  void Describe(v1::RaftGroupStats* stats) const override {
    *stats->mutable_collection() = leader_.collection();
  }

  // Called periodically. A leader follows the meta group's cluster version and schema, and advances
  // the shard's hold clock.
  void Tick(uint32_t cluster_version, const v1::Schema& schema);

  const txn::ShardLeader& leader() const { return leader_; }
  // Requests that wait for their answer.
  size_t unanswered() const { return replies_.size(); }

 private:
  // Passes a request to the actor.
  void Submit(v1::ShardRequest&& request, Reply reply, const raft::Witness& witness);
  void SubmitAfterScan(v1::ShardRequest request, Reply reply);
  // Starts to build the shard's indexes and counts, unless that is under way or not needed.
  void Build();
  Task<void> RunBuildSteps();
  Task<std::optional<v1::BuildStep>> NextBuildStep();  // unset: there is none now
  void AddBuildProgress(v1::ShardControlReply* reply) const;
  // Proposes `control` here. Resolves to whether it was applied.
  Completion<bool> Control(v1::ShardControl control);
  Task<absl::StatusOr<PreparedLoad>> LoadRun(v1::IngestRun run);
  // Gets the collector its next step from the budget, and charges the one that has ended.
  void PaceCollector();
  absl::StatusOr<bool> TryApply(const raft::Entry& entry, bool memory_only, env::KvBatch* batch);
  void NoteDisagreement(const raft::Entry& entry);
  void Step(txn::ShardEvent event);
  void Carry(txn::shard_effect::Reply&& effect);
  void Carry(txn::shard_effect::ReplyFromWorker&& effect);
  void Carry(txn::shard_effect::Prefetch&& effect);
  void Carry(txn::shard_effect::Propose&& effect);
  void Carry(txn::shard_effect::ReadIndex&& effect);
  void Carry(txn::shard_effect::AskOracle&& effect);
  void Carry(txn::shard_effect::SendToSlot&& effect);
  void Carry(txn::shard_effect::SetTimer&& effect);

  const NodeOptions& options_;
  env::Env& env_;
  GroupHost& group_;
  Router& router_;
  storage::AdjacencyCache& cache_;
  storage::NodeCache& nodes_;
  IndexParts& parts_;
  BackgroundBudget& budget_;
  shard::ShardStateMachine machine_;
  txn::ShardLeader leader_;
  HoldClock hold_clock_;
  KeyDropper key_dropper_;
  DigestScanner digest_scanner_;
  bool advancing_hold_clock_ = false;
  bool following_schema_ = false;
  bool building_ = false;
  bool collector_asks_ = false;  // the budget
  std::optional<Instant> collector_admitted_;
  shard::ApplyResult result_;  // of the entry that is being applied
  std::unique_ptr<RunLoader> run_loader_;

  Inbox<txn::ShardEvent> inbox_;
  std::vector<txn::ShardEffect> effects_;  // of the step under way
  uint64_t last_request_ = 0;
  LookupMap<uint64_t, Reply> replies_;
};

// Fails with an error of shard::IsTooOld if this program does not know the cluster version of the
// shard in the engine.
absl::Status CheckShardVersion(const NodeOptions& options, ShardId shard,
                               const env::KvReader& engine);

}  // namespace graphdb::cluster
