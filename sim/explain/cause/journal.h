// Journal: a record of every change of stored state in a run: the engine batches of all replicas,
// the log entries behind them, and the terms and configurations of the replicas. The search for a
// failure's cause reads it after the verdict.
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
#include <string>
#include <tuple>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/raft/types.h"
#include "sim/env/recorder.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim::cause {

// A run without a migration has only the cluster.
enum class Db : uint8_t { kCluster, kSource };
inline constexpr Db kBothDbs[] = {Db::kCluster, Db::kSource};
inline Db Other(Db db) { return db == Db::kCluster ? Db::kSource : Db::kCluster; }

struct Event {
  Duration at;
  Db db = Db::kCluster;
  ActorId actor;
  const char* kind = "";
  uint64_t message = 0;  // the number of the message that it delivered, or 0
};

struct Write {
  enum class Kind : uint8_t {
    kEntry,      // applies the log entry `index`
    kInstall,    // is part of the installation of a Raft snapshot
    kInstalled,  // completes that installation
    kRestore,    // is written by the offline restore
    kOther,
  };
  size_t position = 0;  // in Journal::writes()
  uint64_t event = 0;
  Db db = Db::kCluster;
  NodeId node;
  ShardId group;
  LogIndex index;
  Kind kind = Kind::kOther;
  bool first = false;  // no replica wrote it earlier, so it extends the database's history
  env::KvBatch batch;
};

struct LogEntry {
  raft::Entry entry;
  uint64_t event = 0;  // in which it first appeared in a log
  NodeId node;
};

// The state of one replica from `event` on.
struct ReplicaState {
  enum class Presence : uint8_t { kRuns, kDeleted, kNodeDown };
  uint64_t event = 0;
  Db db = Db::kCluster;
  NodeId node;
  ShardId group;
  Presence presence = Presence::kRuns;
  bool leads = false;
  Term term;
  raft::Config config;
  LogIndex last;  // of its log at that event
};

struct Message {
  uint64_t event = 0;  // in which it was sent
  ActorId from;
  ActorId to;
  std::string bytes;
};

// A fault, a step of the operator, a log line, a start, a halt, or the answer to a client.
struct Remark {
  uint64_t event = 0;
  TraceEvent::Kind kind = TraceEvent::Kind::kLog;
  Duration at;
  ActorId actor;
  std::string text;
};

class Journal final : public Recorder, public WorldWatcher {
 public:
  static constexpr size_t kBytesMax = size_t{512} << 20;

  // Passes every trace event on to `next`, which outlives the journal.
  explicit Journal(Recorder& next) : next_(next) {}

  void On(const TraceEvent& event) override;
  void OnWorld(World& world, bool joins) override;
  void OnWrite(World& world, NodeId node, ShardId group, LogIndex index,
               const env::KvBatch& batch) override;
  void AfterEvent(World& world, Duration now) override;

  bool complete() const { return bytes_ <= kBytesMax; }
  bool migrates() const { return migrates_; }
  bool live() const { return live_; }
  bool reshapes() const { return reshapes_; }
  uint16_t shards(Db db) const { return static_cast<uint16_t>(shards_[static_cast<size_t>(db)]); }

  uint64_t last_event() const { return events_.size(); }
  // An event that a failed check interrupted has the time of the one before it.
  Event event(uint64_t number) const;
  const std::deque<Write>& writes() const { return writes_; }
  const std::vector<ReplicaState>& replicas() const { return replicas_; }
  const std::deque<Message>& messages() const { return messages_; }  // number 1 comes first
  const std::vector<Remark>& remarks() const { return remarks_; }
  // Null if no log was seen to hold the entry.
  const LogEntry* FindEntry(Db db, ShardId group, LogIndex index) const;

 private:
  using Place = std::tuple<Db, NodeId, ShardId>;
  struct Replica {
    std::optional<size_t> state;            // in replicas_
    uint64_t seen_in = 0;                   // the last event after which it was running
    LogIndex copied;                        // its committed entries are in entries_ up to here
    std::optional<uint64_t> installing_in;  // an incarnation of its node
  };

  uint64_t present_event() const { return events_.size() + 1; }
  Write::Kind Classify(World& world, Db db, NodeId node, ShardId group, const env::KvBatch& batch);
  void LookAtNode(World& world, Db db, NodeId node);
  void LookAtReplica(const Place& place, const raft::Group& raft);

  Recorder& next_;
  std::map<const World*, Db> worlds_;  // LINT-OK(pointer): it is never iterated
  uint32_t shards_[2] = {};
  bool migrates_ = false;
  bool live_ = false;
  bool reshapes_ = false;
  size_t bytes_ = 0;
  uint64_t delivered_ = 0;  // the message of the present event
  std::deque<Event> events_;
  std::deque<Write> writes_;
  std::vector<ReplicaState> replicas_;
  std::deque<Message> messages_;
  std::vector<Remark> remarks_;
  std::map<std::tuple<Db, ShardId, LogIndex>, LogEntry> entries_;
  std::map<std::pair<Db, ShardId>, LogIndex> applied_;
  std::map<std::pair<Db, NodeId>, uint64_t> incarnations_;
  std::map<Place, Replica> known_;
};

}  // namespace graphdb::sim::cause
