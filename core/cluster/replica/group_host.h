// GroupHost: one replica of one group with everything around its Raft core: it
// pumps the core's Readys to the shared log, the network and the state machine,
// sends and installs whole-shard snapshots, and lets the log be compacted.
//
// Place: one per group and node, owned by Node. Whatever it calls back comes
// from inside Pump, which is entered once at a time.
//
// Invariants:
//   1. An entry is applied once, in order, in one engine batch with the applied
//      record (rule L5); the state machine never moves back.
//   2. A read is released to the state machine only when the applied index has
//      reached the index that Raft gave for it.
//   3. An install goes through: staged and verified, `installing` durable,
//      clear and ingest, engine flushed, `installed` durable (rule L6). A start
//      that finds the first record without the second does it again.
//   4. A replica that follows a deleted one on this node has that one's term and
//      vote. It takes no snapshot from before the deletion, and votes for no
//      candidate whose log ends before it (rule P3).
//   5. While the load of an entry is prepared and ingested, or its reads are prefetched, no other
//      entry is applied and no snapshot is installed (rules L8, L11). Raft itself goes on.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/fifo.h"
#include "core/base/flat_map.h"
#include "core/base/ids.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/entry_load.h"
#include "core/cluster/replica/leader_verdicts.h"
#include "core/cluster/replica/snapshot_install.h"
#include "core/cluster/replica/snapshot_sender.h"
#include "core/cluster/replica/snapshot_stage.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/env.h"
#include "core/raft/group.h"
#include "core/raft/log/node_log.h"
#include "proto/membership.pb.h"

namespace graphdb::cluster {

class GroupHost {
 public:
  GroupHost(const NodeOptions& options, env::Env& env, PeerLink& link, raft::NodeLog& log,
            raft::Liveness& liveness, ShardId group, ReplicaId self);
  ~GroupHost();
  GroupHost(const GroupHost&) = delete;

  // The machine outlives the host's use of it; set before Start.
  void SetMachine(StateMachine* machine) { machine_ = machine; }
  const StateMachine* machine() const { return machine_; }
  // From what log and engine kept. Redoes a begun install first, and is ready
  // when `running()` turns true. kDataLoss where log and engine disagree.
  absl::Status Start(raft::RecoveredGroup recovered, const v1::DroppedReplica& dropped = {});
  // A replica that waits for its first snapshot or entries.
  absl::Status StartEmpty(const v1::DroppedReplica& dropped = {});

  // Whether it holds data and is at rest.
  bool MayBeDeleted() const;
  // Ends all activity, before the replica is deleted.
  void Stop() { halted_ = true; }
  // Makes the host vacant. Requires that the log and the engine hold nothing of the group.
  void Reset();
  bool vacant() const { return raft_ == nullptr && !halted_ && !recovered_.has_value(); }
  uint32_t generation() const { return generation_; }

  bool running() const { return raft_ != nullptr && !halted_; }
  bool installs_snapshot() const {
    return !halted_ && (staged_.has_value() || install_ != nullptr);
  }
  bool receives_snapshot() const { return (!halted_ && stage_ != nullptr) || installs_snapshot(); }
  void Tick();
  void OnRaftMessage(NodeId from, const raft::Message& message);
  // What NodeBeats asks for. What a round makes ready waits for PumpRound(), so
  // that all groups of the node are in it before anything else happens.
  void BeginRound();
  void PumpRound();
  void OnUnclaimed(ReplicaId from, raft::Round round);
  // `compresses` is as in SnapshotStage::Start.
  void OnSnapshotPiece(NodeId from, const v1::SnapshotPiece& piece, bool compresses);
  // Ends the piece's transfer, so that its sender begins again.
  void DeclineSnapshot(NodeId from, const v1::SnapshotPiece& piece);
  void OnSnapshotAck(NodeId from, const v1::SnapshotAck& ack);

  absl::StatusOr<LogIndex> Propose(std::string data);
  absl::Status ReadIndex(raft::ReadId id);
  // Unset if the read needs a round. The index has been applied.
  std::optional<LogIndex> ReadIndexWith(const raft::Witness& witness);
  absl::Status ProposeConfig(const raft::Config& target);
  absl::Status TransferLeader(ReplicaId target);
  void StepDown();
  // Begins an election now. False if the replica may not.
  bool Campaign();
  // As raft::Group::ForceAlone.
  absl::Status ForceAlone(Term term, std::string command);

  // What a replica with doubtful data may do (rule D2). One that may not serve still votes. If it
  // is elected, it is muted: it only passes its log on, until it has handed over.
  void Restrict(bool may_serve, bool may_send_snapshots);
  bool muted() const { return running() && led_ && (!may_serve_ || deposed_); }

  // A read has shown that the replica contradicts itself (rule K1). The node does not stop, because
  // all replicas may have the same fault. The scrubber takes the finding, and has them compared.
  void NoteContradiction(const absl::Status& finding) const { contradiction_ = finding; }
  absl::Status TakeContradiction() const { return std::exchange(contradiction_, {}); }

  // A leader tells the other voters that this entry is valid (rule T13).
  void AnnounceValid(const raft::Entry& entry);
  LeaderVerdicts& verdicts() { return verdicts_; }
  const LeaderVerdicts& verdicts() const { return verdicts_; }

  // The engine holds everything of this group through `through` durably.
  void OnEngineDurable(LogIndex through);
  // Lets go of entries that are applied and durable in the engine, but for the last `keep`
  // and those that a follower which is there still lacks. With 0 nothing is kept for followers.
  void Compact(uint64_t keep);
  // At the log's size bound: lets go of what lies in its oldest segments, whoever lacks it
  // (rule L5). Who lacks only what is newer needs no snapshot.
  // With `spare_transfers`, a group that is sending or has just sent a snapshot keeps what its
  // followers lack.
  void MakeRoom(bool spare_transfers = false);
  std::vector<raft::Entry> ReadEntries(LogIndex first, LogIndex last) const;

  // For who watches from outside: Raft or the state machine has taken a step.
  void NoteStep() { stepped_ = true; }
  // Whether there was one since the last call; to begin to run is one.
  bool TakeStepped() { return running() && std::exchange(stepped_, false); }

  ShardId group() const { return group_; }
  const raft::Group* raft() const { return raft_.get(); }
  raft::Group* raft() { return raft_.get(); }
  bool is_leader() const { return raft_ != nullptr && raft_->is_leader(); }
  // How often it has ceased to lead without handing over.
  uint64_t leaderships_lost() const { return leaderships_lost_; }
  // kNoNode where unknown.
  NodeId leader_node() const;
  const AppliedRecord& applied() const { return applied_; }
  // Entries that are known to be committed and are not applied here.
  uint64_t lag() const;
  void AddTransfers(v1::NodeStatus* status) const;
  // Never beyond applied().
  LogIndex engine_durable() const { return engine_durable_; }

 private:
  void Pump();
  void Write(raft::Ready* ready);
  void Append(raft::LogBatch batch, raft::AppendDone done);
  void SendMessages(std::vector<raft::Message> messages);
  void ApplyEntries(std::vector<raft::Entry> entries);
  void WriteApplied(const raft::Entry& entry, env::KvBatch batch);
  // Without a load, the entry waits for a prefetch.
  void PauseFor(raft::Entry entry, bool has_load);
  Task<absl::Status> ApplyInPause(raft::Entry entry, bool has_load);
  // Calls `apply` as if from inside Pump, and then pumps.
  void PumpAfter(absl::FunctionRef<void()> apply);
  void ReleaseReads();
  // Pauses applying while the engine is stalled, and polls until it has recovered.
  void FollowEngineStall();
  // Whether this event has applied enough. Another event then continues.
  bool YieldsToOtherEvents();
  // Applies committed entries in an event of its own.
  void RunBurst();
  // Whether a follower leaves its committed entries for the next burst.
  bool GathersEntries();
  void NoticeRole();
  // Through here everything is applied and durable in the engine.
  LogIndex Settled() const;
  void LetGo(LogIndex through);
  void StartSnapshot(raft::SnapshotRequest request);
  // Through here the log may go without outdating a snapshot that is being sent or was just sent.
  LogIndex UnneededByTransfers() const;
  void FailSnapshotLater(ReplicaId to);
  void OnStaged(NodeId from, uint64_t transfer, absl::StatusOr<StagedSnapshot> staged);
  void Install(StagedSnapshot staged, raft::SnapshotMeta meta);
  void FinishInstall(const raft::SnapshotMeta& meta);
  absl::Status MakeRaft(raft::RecoveredGroup recovered);
  void SetFloor(const v1::DroppedReplica& dropped);
  raft::Options RaftOptions() const;
  void Halt(const absl::Status& status);

  const NodeOptions& options_;
  env::Env& env_;
  PeerLink& link_;
  raft::NodeLog& log_;
  raft::Liveness& liveness_;
  const ShardId group_;
  const ReplicaId self_;
  StateMachine* machine_ = nullptr;

  std::unique_ptr<raft::Group> raft_;
  bool stepped_ = true;
  AppliedRecord applied_;
  LogIndex engine_durable_;
  LogIndex leader_commit_;           // the highest in an append
  std::pair<Term, LogIndex> floor_;  // invariant 4
  uint32_t generation_ = 0;
  bool pumping_ = false;
  bool halted_ = false;
  bool polling_stall_ = false;
  enum class Burst : uint8_t { kNone, kAwaited, kRunning };
  Burst burst_ = Burst::kNone;
  size_t applied_ops_ = 0;  // of the engine's batches, in this call of Pump
  bool yielding_ = false;
  LeaderVerdicts verdicts_{options_.tuning.verdict_sample};
  EntryLoad load_{env_, group_};
  bool loading_ = false;
  std::vector<raft::Entry> behind_load_;  // that Raft has handed out already

  bool led_ = false;
  bool announced_ = false;  // to the machine
  bool deposed_ = false;    // the machine has ceased to lead in this term
  bool may_serve_ = true;
  bool may_send_snapshots_ = true;
  Instant no_snapshots_before_;
  mutable absl::Status contradiction_;
  Term led_term_;
  bool hands_over_ = false;  // as of the last step in which it led
  uint64_t leaderships_lost_ = 0;
  FlatMap<ReplicaId, NodeId> routes_;  // whom we heard from, beside the config
  Fifo<raft::ReadState> reads_;        // given, not applied so far yet; as commit, they rise

  std::map<NodeId, std::unique_ptr<SnapshotSender>> senders_;
  uint64_t next_transfer_;
  std::optional<Instant> transfer_ended_;
  std::shared_ptr<SnapshotStage> stage_;
  std::optional<StagedSnapshot> staged_;  // stepped into Raft, not yet given out
  std::unique_ptr<SnapshotInstall> install_;
  // From the `installing` record to the `installed` one: what Raft wants written
  // meanwhile follows the snapshot, so it waits for that record's place in the log.
  struct DeferredWrite {
    raft::LogBatch batch;
    raft::AppendDone done;
  };
  bool install_pending_ = false;
  std::vector<DeferredWrite> deferred_;
  std::optional<raft::RecoveredGroup> recovered_;  // while a begun install is redone
};

}  // namespace graphdb::cluster
