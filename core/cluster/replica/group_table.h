// GroupTable: the replicas that one node hosts, with the log and the caches that they share.
//
// Invariants:
//   1. A host is never destroyed before the node, because timers and completions refer to it. The
//      host of a deleted replica stays, not running, until its shard returns.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/flat_map.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/peer/identity.h"
#include "core/cluster/replica/background_budget.h"
#include "core/cluster/replica/group_host.h"
#include "core/cluster/replica/log_pacer.h"
#include "core/cluster/replica/meta_host.h"
#include "core/cluster/replica/node_beats.h"
#include "core/cluster/replica/shard_host.h"
#include "core/cluster/replica/snapshot_turns.h"
#include "core/cluster/topology/router.h"
#include "core/raft/log/node_log.h"

namespace graphdb::cluster {

class GroupTable final : public BeatHost, public raft::NodeLogHost {
 public:
  // `on_meta` is called whenever meta() has changed.
  GroupTable(const NodeOptions& options, env::Env& env, const Identity& identity, PeerLink& link,
             Router& router, std::function<void()> on_meta);

  // Starts the recovered replicas. From then on, others begin when their leaders speak to them.
  absl::Status Start(std::map<ShardId, raft::RecoveredGroup> recovered);
  bool started() const { return started_; }

  // Returns when a group next has something to do, at the latest at the next heartbeat.
  Instant Tick();
  // Compacts the logs, and flushes the engine if they have grown long. Calls `led` for each group
  // that this node leads.
  void Maintain(absl::FunctionRef<void(GroupHost&)> led);
  void TickShards(uint32_t cluster_version);
  void Flush(env::KvEngine::Done done);
  void CompactLog(env::KvEngine::Done done);

  // While `takes_data` is false, replicas of shards accept no snapshots. They accept entries only
  // if they are `needed` for a majority, and only a few: a new leader must commit one to serve
  // reads.
  void SetTakesData(bool takes_data, bool needed) {
    takes_data_ = takes_data;
    needed_ = needed;
    if (takes_data) spare_bytes_ = options_.min_free_bytes / 16;
  }
  void OnRaftMessage(NodeId from, absl::string_view bytes);
  void OnValidEntries(const v1::ValidEntries& entries);
  void OnSnapshotPiece(NodeId from, const v1::SnapshotPiece& piece);
  void OnSnapshotAck(NodeId from, const v1::SnapshotAck& ack);
  void OnEngineDurable(ShardId group, LogIndex through);
  // Answers NOT_LEADER if there is no such replica.
  void Serve(ShardId group, const std::string& body, const raft::Witness& witness,
             absl::AnyInvocable<void(RpcResponse)> reply);

  // The three steps that delete a replica. Between Stop and Reopen, the shard cannot return.
  void Stop(ShardId shard) { replicas_[shard].group->Stop(); }
  void Erase(ShardId shard, LogIndex index, absl::AnyInvocable<void()> done);
  void Reopen(ShardId shard) { replicas_[shard].group->Reset(); }

  // Null if this node has no host for the group.
  GroupHost* Find(ShardId group) const;
  void VisitHosts(absl::FunctionRef<void(const GroupHost&)> visit) const;
  void VisitGroups(bool stepped_alone, absl::FunctionRef<void(const GroupView&)> visit);
  MetaHost* meta_host() { return meta_host_.get(); }
  const v1::MetaStateView& meta() const;
  const shard::ShardMap& map() const { return meta_host_ ? meta_host_->map() : no_map_; }
  bool LeadsMeta() const { return meta_host_ != nullptr && meta_host_->serving(); }
  // As far as this node knows; 0 if it knows of none yet.
  size_t MetaVoters() const;
  // Whether the meta group has the voters that it needs to serve clients (rule I1).
  bool HasMajorityOfPeers() const;
  StoreId store() const { return identity_.store; }
  raft::NodeLog& log() { return log_; }
  const raft::NodeLog& log() const { return log_; }
  BackgroundBudget& background() { return background_; }
  NodeBeats& beats() { return beats_; }
  const storage::AdjacencyCache& adjacency() const { return adjacency_; }
  const storage::NodeCache& nodes() const { return nodes_; }

  // BeatHost
  GroupHost* GroupForMessage(ShardId group, ReplicaId to) override;
  // NodeLogHost
  bool MayBeginBlock() override { return pacer_.MayBeginBlock(options_.peers.size() > 1); }
  void FlushAndCompact(raft::NodeLogHost::Done done) override;
  std::vector<raft::Entry> ReadEntries(ShardId shard, LogIndex first, LogIndex last) override;

 private:
  struct Replica {
    std::unique_ptr<GroupHost> group;
    std::unique_ptr<ShardHost> shard;  // null for meta
  };

  GroupHost* FindOrMake(ShardId group);
  // Default values if this node has never deleted a replica of the group.
  const v1::DroppedReplica& DroppedOf(ShardId group) const;

  const NodeOptions& options_;
  env::Env& env_;
  const Identity& identity_;
  PeerLink& link_;
  Router& router_;
  const std::function<void()> on_meta_;
  raft::NodeLog log_;
  LogPacer pacer_{env_, log_, Duration::Microseconds(options_.tuning.log_pace_us)};
  NodeBeats beats_;
  storage::AdjacencyCache adjacency_;
  storage::NodeCache nodes_;
  BackgroundBudget background_{env_};
  IndexParts parts_{env_, background_};
  FlatMap<ShardId, Replica> replicas_;
  SnapshotTurns turns_{[this](ShardId group) { return Find(group)->receives_snapshot(); }};
  std::unique_ptr<MetaHost> meta_host_;
  const shard::ShardMap no_map_;
  Instant next_beat_;
  bool started_ = false;
  bool flushing_ = false;
  bool takes_data_ = true;
  bool needed_ = false;
  uint64_t spare_bytes_ = options_.min_free_bytes / 16;
};

}  // namespace graphdb::cluster
