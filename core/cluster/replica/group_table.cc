#include "core/cluster/replica/group_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/topology/placement.h"
#include "core/raft/codec.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {
namespace {

// While a replica is being sent, the log may grow to this many times its size bound.
constexpr uint64_t kLogGrowthForTransfers = 4;

}  // namespace

GroupTable::GroupTable(const NodeOptions& options, env::Env& env, const Identity& identity,
                       PeerLink& link, Router& router, std::function<void()> on_meta)
    : options_(options),
      env_(env),
      identity_(identity),
      link_(link),
      router_(router),
      on_meta_(std::move(on_meta)),
      log_(env.disk, env.process, env.log, *this,
           raft::NodeLogOptions{.segment_bytes = options.log_segment_bytes,
                                .log_bytes_max = options.log_bytes_max}),
      beats_(env, link, identity, *this),
      adjacency_(options.adjacency_cache_lists, options.tuning.adjacency_list_edges_max),
      nodes_(options.node_cache_bytes) {}

absl::Status GroupTable::Start(std::map<ShardId, raft::RecoveredGroup> recovered) {
  started_ = true;
  for (const v1::DroppedReplica& dropped : identity_.record.dropped()) {
    if (dropped.cleared()) continue;
    const ShardId shard(static_cast<uint16_t>(dropped.shard()));
    recovered.erase(shard);
    FindOrMake(shard)->Stop();
  }
  for (auto& [group, state] : recovered) {
    GRAPHDB_RETURN_IF_ERROR(FindOrMake(group)->Start(std::move(state), DroppedOf(group)));
  }
  on_meta_();
  return absl::OkStatus();
}

const v1::DroppedReplica& GroupTable::DroppedOf(ShardId group) const {
  for (const v1::DroppedReplica& dropped : identity_.record.dropped()) {
    if (dropped.shard() == group.value()) return dropped;
  }
  return v1::DroppedReplica::default_instance();
}

GroupHost* GroupTable::FindOrMake(ShardId group) {
  Replica& replica = replicas_[group];
  if (replica.group != nullptr) return replica.group.get();
  replica.group = std::make_unique<GroupHost>(options_, env_, link_, log_, beats_, group,
                                              ReplicaId(identity_.store.value()));
  beats_.Add(replica.group.get());
  if (group == kMetaGroup) {
    meta_host_ = std::make_unique<MetaHost>(options_, env_, identity_, *replica.group, on_meta_);
    meta_host_->LoadView();
    replica.group->SetMachine(meta_host_.get());
  } else {
    replica.shard =
        std::make_unique<ShardHost>(options_, env_, *replica.group, router_,
                                    ShardHost::Shared{adjacency_, nodes_, parts_, background_});
    replica.group->SetMachine(replica.shard.get());
  }
  return replica.group.get();
}

// A group that this node does not have begins empty, and is filled by a snapshot.
GroupHost* GroupTable::GroupForMessage(ShardId group, ReplicaId to) {
  const ReplicaId self(identity_.store.value());
  if (!started_ || (to != self && !GRAPHDB_MUTANT("raft.former-incarnation"))) return nullptr;
  if (group != kMetaGroup && group.value() >= options_.num_shards) return nullptr;
  GroupHost* const host = FindOrMake(group);
  if (!host->vacant()) return host;
  const absl::Status begun = host->StartEmpty(DroppedOf(group));
  if (begun.ok()) return host;
  env_.process.Halt(begun);
  return nullptr;
}

void GroupTable::Erase(ShardId shard, LogIndex index, absl::AnyInvocable<void()> done) {
  if (env_.kv.Stalled()) {
    env_.scheduler.After(options_.heartbeat, "replica.erase",
                         [this, shard, index, done = std::move(done)]() mutable {
                           Erase(shard, index, std::move(done));
                         });
    return;
  }
  ShardHost& host = *replicas_[shard].shard;
  env::KvBatch batch;
  for (const storage::KeyRange& range : host.OwnedRanges()) {
    if (!GRAPHDB_MUTANT("rule-P2.erase-data")) batch.DeleteRange(range.begin, range.end);
  }
  absl::Status erased = env_.kv.Write(shard, index, std::move(batch));
  if (erased.ok()) erased = host.Restored();
  if (!erased.ok()) return env_.process.Halt(erased);
  // The engine goes first: a start refuses an engine that is ahead of the log.
  Flush([this, shard, done = std::move(done)](const absl::Status& flushed) mutable {
    if (!flushed.ok()) return env_.process.Halt(flushed);
    if (!log_.HasGroup(shard)) return done();
    raft::LogBatch removal;
    removal.writes.emplace_back().shard = shard;
    removal.writes.back().removed = true;
    log_.Append(std::move(removal), [done = std::move(done)](const absl::Status& status) mutable {
      if (status.ok()) done();
    });
  });
}

Instant GroupTable::Tick() {
  link_.Cork();
  for (auto& [group, replica] : replicas_) replica.group->Tick();
  const Instant now = env_.clock.Monotonic();
  if (now >= next_beat_) {
    next_beat_ = now + options_.heartbeat;
    beats_.BeatAll();
  }
  link_.Uncork();
  if (const auto waited = turns_.Due(now)) OnSnapshotPiece(waited->from, waited->first);
  // Deadlines move away with each beat that is heard, so that in a healthy cluster
  // nothing but the beats is ever due.
  Instant due = next_beat_;
  for (const auto& [group, replica] : replicas_) {
    if (replica.group->running()) due = std::min(due, replica.group->raft()->NextDeadline());
  }
  return due;
}

void GroupTable::Maintain(absl::FunctionRef<void(GroupHost&)> led) {
  bool wants_flush = GRAPHDB_BUGGIFY("cluster.early_flush");
  for (auto& [id, replica] : replicas_) {
    GroupHost& group = *replica.group;
    group.Compact(GRAPHDB_BUGGIFY("cluster.early_compaction") ? 0 : options_.log_entries_kept);
    if (group.is_leader() && meta_host_ != nullptr) led(group);
    const uint64_t unflushed = group.applied().index.value() - group.engine_durable().value();
    wants_flush |= unflushed > options_.log_entries_kept * 2;
  }
  if (wants_flush && !flushing_) Flush([](const absl::Status&) {});
}

void GroupTable::TickShards(uint32_t cluster_version) {
  for (auto& [group, replica] : replicas_) {
    if (replica.shard != nullptr) replica.shard->Tick(cluster_version, meta().schema());
  }
}

void GroupTable::Flush(env::KvEngine::Done done) {
  flushing_ = true;
  env_.kv.RequestFlush([this, done = std::move(done)](absl::Status status) mutable {
    flushing_ = false;
    done(std::move(status));
  });
}

void GroupTable::FlushAndCompact(raft::NodeLogHost::Done done) {
  Flush([this, done = std::move(done)](absl::Status status) mutable {
    const bool may_grow = link_.has_cluster_key() && takes_data_ &&
                          log_.total_bytes() < options_.log_bytes_max * kLogGrowthForTransfers;
    for (auto& [id, replica] : replicas_) replica.group->MakeRoom(may_grow);
    done(std::move(status));
  });
}

void GroupTable::CompactLog(env::KvEngine::Done done) {
  Flush([this, done = std::move(done)](absl::Status status) mutable {
    for (auto& [id, replica] : replicas_) replica.group->Compact(1);
    done(std::move(status));
  });
}

std::vector<raft::Entry> GroupTable::ReadEntries(ShardId shard, LogIndex first, LogIndex last) {
  const GroupHost* const host = Find(shard);
  return host == nullptr ? std::vector<raft::Entry>() : host->ReadEntries(first, last);
}

void GroupTable::OnEngineDurable(ShardId group, LogIndex through) {
  if (GroupHost* const host = Find(group)) host->OnEngineDurable(through);
}

void GroupTable::OnRaftMessage(NodeId from, absl::string_view bytes) {
  if (raft::IsBeat(bytes)) return beats_.OnBeat(from, bytes);
  const absl::StatusOr<raft::Message> message = raft::DecodeMessage(bytes);
  if (!message.ok()) {
    env_.log.Log(env::LogLevel::kWarning, "raft",
                 absl::StrCat("dropped a malformed message from node ", from.value(), ": ",
                              absl::string_view(message.status().message())));
    return;
  }
  if (!takes_data_ && message->shard != kMetaGroup && !message->entries.empty()) {
    if (!needed_ || bytes.size() > spare_bytes_) return;
    spare_bytes_ -= bytes.size();
  }
  GroupHost* const host = GroupForMessage(message->shard, message->to);
  if (host != nullptr) host->OnRaftMessage(from, *message);
}

void GroupTable::OnValidEntries(const v1::ValidEntries& entries) {
  if (entries.group() >= options_.num_shards) return;
  if (GroupHost* const host = Find(ShardId(static_cast<uint16_t>(entries.group())))) {
    host->verdicts().Add(Term(entries.term()), LogIndex(entries.first()), entries.count());
  }
}

void GroupTable::OnSnapshotPiece(NodeId from, const v1::SnapshotPiece& piece) {
  const ShardId group(static_cast<uint16_t>(piece.group()));
  if (!takes_data_ && group != kMetaGroup) return;
  GroupHost* const host = GroupForMessage(group, ReplicaId(piece.to_replica()));
  if (host == nullptr) return;
  const SnapshotTurns::Verdict verdict = turns_.Judge(from, piece, env_.clock.Monotonic());
  if (verdict == SnapshotTurns::Verdict::kDecline) return host->DeclineSnapshot(from, piece);
  // A member may still go back to a program that cannot finish the install of a compressed file.
  const bool compresses = shard::Features{options_.newest_version}.delta_counts &&
                          (identity_.starts == 1 || shard::FeaturesOf(meta()).delta_counts);
  if (verdict == SnapshotTurns::Verdict::kTake) host->OnSnapshotPiece(from, piece, compresses);
}

void GroupTable::OnSnapshotAck(NodeId from, const v1::SnapshotAck& ack) {
  GroupHost* const host = Find(ShardId(static_cast<uint16_t>(ack.group())));
  if (host != nullptr) host->OnSnapshotAck(from, ack);
}

void GroupTable::Serve(ShardId group, const std::string& body, const raft::Witness& witness,
                       absl::AnyInvocable<void(RpcResponse)> reply) {
  auto finish = [reply = std::move(reply)](const auto& answer) mutable {
    reply({.body = answer.SerializeAsString()});
  };
  const auto it = replicas_.find(group);
  const bool hosted = it != replicas_.end() && it->second.group->running();
  if (hosted && group == kMetaGroup) {
    v1::MetaRequest request;
    if (request.ParseFromString(body)) {
      return meta_host_->Serve(std::move(request), std::move(finish), witness);
    }
  } else if (hosted) {
    v1::ShardRequest request;
    if (request.ParseFromString(body)) {
      return it->second.shard->Serve(std::move(request), std::move(finish), witness);
    }
  }
  v1::ShardResponse refusal;  // the same field numbers as MetaResponse
  refusal.set_status(v1::SHARD_NOT_LEADER);
  refusal.set_message("no such replica here");
  finish(refusal);
}

GroupHost* GroupTable::Find(ShardId group) const {
  const auto it = replicas_.find(group);
  return it == replicas_.end() ? nullptr : it->second.group.get();
}

void GroupTable::VisitHosts(absl::FunctionRef<void(const GroupHost&)> visit) const {
  for (const auto& [group, replica] : replicas_) visit(*replica.group);
}

bool GroupTable::HasMajorityOfPeers() const {
  return MetaVoters() >= VotersToServe(kMetaGroup, meta(), options_.peers.size());
}

void GroupTable::VisitGroups(bool stepped_alone, absl::FunctionRef<void(const GroupView&)> visit) {
  for (const auto& [id, replica] : replicas_) {
    GroupHost& host = *replica.group;
    if (stepped_alone ? !host.TakeStepped() : !host.running()) continue;
    const ShardHost* const shard = replica.shard.get();
    const size_t unanswered = shard != nullptr ? shard->unanswered() : meta_host_->unanswered();
    visit({id, host.raft(), host.applied().index,
           shard != nullptr ? nullptr : &meta_host_->oracle(),
           shard != nullptr ? &shard->leader() : nullptr, unanswered, host.generation(),
           host.verdicts().disagreements()});
  }
}

const v1::MetaStateView& GroupTable::meta() const {
  return meta_host_ == nullptr ? v1::MetaStateView::default_instance() : meta_host_->view();
}

size_t GroupTable::MetaVoters() const {
  const GroupHost* const host = Find(kMetaGroup);
  return host != nullptr && host->running() ? host->raft()->config().voters.size() : 0;
}

}  // namespace graphdb::cluster
