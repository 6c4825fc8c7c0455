#include "sim/explain/cause/journal.h"

#include <algorithm>
#include <utility>

#include "core/raft/group.h"
#include "sim/world/world.h"

namespace graphdb::sim::cause {

void Journal::On(const TraceEvent& event) {
  next_.On(event);
  if (!complete()) return;
  using Kind = TraceEvent::Kind;
  switch (event.kind) {
    case Kind::kSent:
      bytes_ += sizeof(Message) + event.text.size();
      messages_.push_back({present_event(), event.actor, event.peer, std::string(event.text)});
      return;
    case Kind::kArrived:
      delivered_ = event.id;
      return;
    case Kind::kFault:
    case Kind::kLog:
    case Kind::kStart:
    case Kind::kHalt:
    case Kind::kCompleted:
      bytes_ += sizeof(Remark) + event.text.size();
      remarks_.push_back(
          {present_event(), event.kind, event.at, event.actor, std::string(event.text)});
      return;
    default:
      return;
  }
}

void Journal::OnWorld(World& world, bool joins) {
  const RunOptions& options = world.options();
  migrates_ = options.migration.has_value();
  live_ = migrates_ && options.migration->transfer == MigrationPlan::Transfer::kLive;
  reshapes_ = reshapes_ || options.reshape_mean > Duration();
  const Db db = joins ? Db::kSource : Db::kCluster;
  worlds_[&world] = db;
  shards_[static_cast<size_t>(db)] = options.shards;
}

Write::Kind Journal::Classify(World& world, Db db, NodeId node, ShardId group,
                              const env::KvBatch& batch) {
  const std::string record = world.program(node)->AppliedRecordKey(group);
  if (record.empty()) return Write::Kind::kRestore;
  std::optional<uint64_t>& installing_in = known_[{db, node, group}].installing_in;
  if (installing_in != world.incarnation(node)) installing_in.reset();
  bool puts_record = false;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.key != record) continue;
    puts_record = op.kind == env::KvBatch::Kind::kPut;
    if (!puts_record) installing_in = world.incarnation(node);
  }
  if (!installing_in) return puts_record ? Write::Kind::kEntry : Write::Kind::kOther;
  if (!puts_record) return Write::Kind::kInstall;
  installing_in.reset();
  return Write::Kind::kInstalled;
}

void Journal::OnWrite(World& world, NodeId node, ShardId group, LogIndex index,
                      const env::KvBatch& batch) {
  const auto known = worlds_.find(&world);
  if (known == worlds_.end() || !complete() || world.program(node) == nullptr) return;
  const Db db = known->second;
  const Write::Kind kind = Classify(world, db, node, group, batch);
  bool first = kind == Write::Kind::kRestore;
  if (kind == Write::Kind::kEntry) {
    const auto [applied, fresh] = applied_.try_emplace({db, group}, index);
    first = fresh || applied->second < index;
    applied->second = std::max(applied->second, index);
  }
  bytes_ += sizeof(Write);
  for (const env::KvBatch::Op& op : batch.ops()) {
    bytes_ += sizeof(op) + op.key.size() + op.value.size();
  }
  writes_.push_back({writes_.size(), present_event(), db, node, group, index, kind, first, batch});
}

void Journal::AfterEvent(World& world, Duration now) {
  if (!complete()) return;
  const Db db = worlds_[&world];
  const ActorId actor = world.loop().last_ran();
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    const NodeId node(n);
    const uint64_t incarnation = world.incarnation(node);
    const bool restarted = std::exchange(incarnations_[{db, node}], incarnation) != incarnation;
    if (restarted || actor == NodeActor(node)) LookAtNode(world, db, node);
  }
  bytes_ += sizeof(Event);
  events_.push_back({now, db, actor, world.loop().last_kind(), std::exchange(delivered_, 0)});
}

void Journal::LookAtNode(World& world, Db db, NodeId node) {
  if (const auto* program = dynamic_cast<const RaftReplicas*>(world.program(node))) {
    program->VisitRaft(
        [&](ShardId group, const raft::Group& raft) { LookAtReplica({db, node, group}, raft); });
  }
  const bool restarted = !IsNodeActor(world.loop().last_ran());
  for (auto it = known_.lower_bound({db, node, ShardId(0)}); it != known_.end(); ++it) {
    auto& [place, replica] = *it;
    if (std::get<Db>(place) != db || std::get<NodeId>(place) != node) break;
    if (!replica.state || replica.seen_in == present_event()) continue;
    ReplicaState gone = replicas_[*replica.state];
    if (gone.presence != ReplicaState::Presence::kRuns) continue;
    gone.event = present_event();
    gone.presence = world.Up(node) && !restarted ? ReplicaState::Presence::kDeleted
                                                 : ReplicaState::Presence::kNodeDown;
    replica.state = replicas_.size();
    replicas_.push_back(std::move(gone));
  }
}

void Journal::LookAtReplica(const Place& place, const raft::Group& raft) {
  const auto [db, node, group] = place;
  Replica& replica = known_[place];
  replica.seen_in = present_event();
  const raft::EntryLog& log = raft.log();
  for (LogIndex index = std::max(replica.copied.Next(), log.first_index());
       index <= log.last_index(); index = index.Next()) {
    const raft::Entry& entry = log.At(index);
    LogEntry& kept = entries_[{db, group, index}];
    const bool committed = index <= raft.commit();
    if (committed) replica.copied = index;
    if (entry.term == kept.entry.term || (!committed && entry.term < kept.entry.term)) continue;
    bytes_ += sizeof(LogEntry) + entry.data.size();
    kept = {entry, present_event(), node};
  }
  if (replica.state) {
    const ReplicaState& last = replicas_[*replica.state];
    const bool same = last.presence == ReplicaState::Presence::kRuns && last.term == raft.term() &&
                      last.leads == raft.is_leader() && last.config == raft.config();
    if (same) return;
  }
  replica.state = replicas_.size();
  replicas_.push_back({present_event(), db, node, group, ReplicaState::Presence::kRuns,
                       raft.is_leader(), raft.term(), raft.config(), log.last_index()});
}

Event Journal::event(uint64_t number) const {
  if (number >= 1 && number <= events_.size()) return events_[number - 1];
  Event interrupted;
  if (!events_.empty()) interrupted.at = events_.back().at;
  interrupted.message = delivered_;
  return interrupted;
}

const LogEntry* Journal::FindEntry(Db db, ShardId group, LogIndex index) const {
  const auto found = entries_.find({db, group, index});
  return found == entries_.end() ? nullptr : &found->second;
}

}  // namespace graphdb::sim::cause
