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
  if (event.kind != Kind::kLog && event.kind != Kind::kProbe && event.kind != Kind::kFault) return;
  bytes_ += sizeof(RecordedMark) + event.text.size();
  remarks_.push_back({event.kind, event.at, event.actor, {}, {}, std::string(event.text)});
}

void Journal::OnWorld(World& world, bool joins) {
  if (joins) source_ = databases();
  worlds_[&world] = databases();
  shards_.push_back(world.options().shards);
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
  writes_.push_back(
      {std::max(now_, world.now()), present_event(), db, node, group, index, kind, first, batch});
}

void Journal::AfterEvent(World& world, Duration now) {
  if (!complete()) return;
  now_ = now;
  const Db db = worlds_[&world];
  const ActorId actor = world.loop().last_ran();
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    const NodeId node(n);
    const uint64_t incarnation = world.incarnation(node);
    const bool restarted = std::exchange(incarnations_[{db, node}], incarnation) != incarnation;
    if (restarted || actor == NodeActor(node)) LookAtNode(world, db, node);
  }
  LookAtBucket(world, db);
  ++events_;
}

void Journal::LookAtBucket(World& world, Db db) {
  const auto& objects = world.bucket().store.objects;
  std::set<std::string>& known = buckets_[db];
  // One event stores or removes at most one object.
  if (objects.size() == known.size()) return;
  for (const auto& [name, bytes] : objects) {
    if (known.insert(name).second) objects_.push_back({now_, name, true});
  }
  std::erase_if(known, [&](const std::string& name) {
    if (!objects.contains(name)) objects_.push_back({now_, name, false});
    return !objects.contains(name);
  });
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
    replica.state.reset();
    if (!world.Up(node) || restarted) continue;
    gone.at = now_;
    gone.deleted = true;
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
    raft::Entry& kept = entries_[{db, group, index}];
    const bool committed = index <= raft.commit();
    if (committed) replica.copied = index;
    if (entry.term == kept.term || (!committed && entry.term < kept.term)) continue;
    bytes_ += sizeof(entry) + entry.data.size();
    kept = entry;
  }
  if (replica.state && replicas_[*replica.state].config == raft.config()) return;
  replica.state = replicas_.size();
  replicas_.push_back({now_, db, node, group, false, raft.is_leader(), raft.term(), raft.config()});
}

const raft::Entry* Journal::EntryAt(Db db, ShardId group, LogIndex index) const {
  const auto found = entries_.find({db, group, index});
  return found == entries_.end() ? nullptr : &found->second;
}

const raft::Entry* Journal::EntryOf(const Write& write) const {
  return write.kind == Write::Kind::kEntry ? EntryAt(write.db, write.group, write.index) : nullptr;
}

}  // namespace graphdb::sim::cause
