// Journal: a record of the changes in a run: the engine batches of all replicas, the log entries
// behind them, the configurations of the replicas, the objects of a backup, log lines and probes.
//
//   Journal journal(recording);
//   trace.recorder = &journal;
//   ActiveWorldWatcher() = &journal;
//
// Invariants:
//   1. Events are numbered from 1, as `--until event:N` counts them. What happens between two
//      events belongs to the later one.
//   2. The journal stops growing at kBytesMax, and is then marked as incomplete.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/raft/types.h"
#include "sim/env/recorder.h"
#include "sim/explain/recording.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim::cause {

// The databases of a run are numbered in the order of their creation.
using Db = size_t;

struct Write {
  enum class Kind : uint8_t {
    kEntry,      // applies the log entry `index`
    kInstall,    // is part of the installation of a Raft snapshot
    kInstalled,  // completes that installation
    kRestore,    // is written by the offline restore
    kOther,
  };
  Duration at;
  uint64_t event = 0;
  Db db = 0;
  NodeId node;
  ShardId group;
  LogIndex index;
  Kind kind = Kind::kOther;
  bool first = false;  // no replica wrote it earlier, so it extends the database's history
  env::KvBatch batch;
};

// A replica that has started, has a new configuration or has been deleted.
struct ReplicaState {
  Duration at;
  Db db = 0;
  NodeId node;
  ShardId group;
  bool deleted = false;
  bool leads = false;
  Term term;
  raft::Config config;
};

// An object that has appeared in the target of the backup, or has left it.
struct ObjectChange {
  Duration at;
  std::string name;
  bool stored = false;
};

class Journal final : public Recorder, public WorldWatcher {
 public:
  static constexpr size_t kBytesMax = size_t{256} << 20;

  // Passes every trace event on to `next`, which outlives the journal.
  explicit Journal(Recorder& next) : next_(next) {}

  void On(const TraceEvent& event) override;
  void OnWorld(World& world, bool joins) override;
  void OnWrite(World& world, NodeId node, ShardId group, LogIndex index,
               const env::KvBatch& batch) override;
  void AfterEvent(World& world, Duration now) override;

  bool complete() const { return bytes_ <= kBytesMax; }
  size_t databases() const { return shards_.size(); }
  std::optional<Db> source() const { return source_; }  // of a migration
  uint32_t shards(Db db) const { return shards_[db]; }

  const std::deque<Write>& writes() const { return writes_; }
  const std::vector<ReplicaState>& replicas() const { return replicas_; }
  const std::vector<ObjectChange>& objects() const { return objects_; }
  const std::deque<RecordedMark>& remarks() const { return remarks_; }  // lines, probes and faults
  // Null unless a log was seen to hold the entry.
  const raft::Entry* EntryAt(Db db, ShardId group, LogIndex index) const;
  // Null unless the write applies an entry that a log was seen to hold.
  const raft::Entry* EntryOf(const Write& write) const;

 private:
  using Place = std::tuple<Db, NodeId, ShardId>;
  struct Replica {
    std::optional<size_t> state;            // in replicas_; unset while it is not running
    uint64_t seen_in = 0;                   // the last event after which it was running
    LogIndex copied;                        // its committed entries are in entries_ up to here
    std::optional<uint64_t> installing_in;  // an incarnation of its node
  };

  uint64_t present_event() const { return events_ + 1; }
  Write::Kind Classify(World& world, Db db, NodeId node, ShardId group, const env::KvBatch& batch);
  void LookAtNode(World& world, Db db, NodeId node);
  void LookAtReplica(const Place& place, const raft::Group& raft);
  void LookAtBucket(World& world, Db db);

  Recorder& next_;
  std::map<const World*, Db> worlds_;  // LINT-OK(pointer): it is never iterated
  std::vector<uint32_t> shards_;
  std::optional<Db> source_;
  size_t bytes_ = 0;
  uint64_t events_ = 0;
  Duration now_;  // of the last event that has ended
  std::deque<Write> writes_;
  std::vector<ReplicaState> replicas_;
  std::vector<ObjectChange> objects_;
  std::deque<RecordedMark> remarks_;
  std::map<Db, std::set<std::string>> buckets_;
  std::map<std::tuple<Db, ShardId, LogIndex>, raft::Entry> entries_;
  std::map<std::pair<Db, ShardId>, LogIndex> applied_;
  std::map<std::pair<Db, NodeId>, uint64_t> incarnations_;
  std::map<Place, Replica> known_;
};

}  // namespace graphdb::sim::cause
