// World: the nodes of a run as slots, whose disk and engine outlive every
// incarnation, the network between them, the road from clients to nodes, and
// the hand that plays the fault plan.
//
//   World world(options, factory);
//   world.StartAll();
//   world.Call(client, NodeId(0), request, [](CallResult result) { ... });
//   while (world.Step()) { ... }
//
// Clients are actors outside the nodes. A call meets a gateway that is down
// (kRefused: it never ran), or that goes down before it has answered (kBroken:
// it may have run), or an answer.
//
// Invariants:
//   1. A slot has at most one live program; what it registered dies with it.
//   2. A call is answered exactly once.
//   3. After EndFaults nothing goes wrong any more, and every node is restarted
//      until it stays up; but for what lasts for ever.
//   4. Only nodes of the fault atlas lose for good what their disks hold, a minority.
//      Once such a node has stopped and said why it stays down; every other such stop
//      is an error like any other.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "core/env/env.h"
#include "sim/env/event_loop.h"
#include "sim/env/sim_clock.h"
#include "sim/env/sim_csv_files.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_fabric.h"
#include "sim/env/sim_kv.h"
#include "sim/env/sim_object_store.h"
#include "sim/env/sim_process.h"
#include "sim/env/sim_random_source.h"
#include "sim/env/sim_scheduler.h"
#include "sim/env/trace_log.h"
#include "sim/scenario/fault_atlas.h"
#include "sim/scenario/run_options.h"
#include "sim/world/applied_batches.h"
#include "sim/world/halt.h"
#include "sim/world/incidents.h"
#include "sim/world/loaded_batches.h"
#include "sim/world/milestones.h"
#include "sim/world/program.h"

namespace graphdb::sim {

class SimWorkers;

struct CallResult {
  enum class Kind : uint8_t { kAnswered, kRefused, kBroken };
  Kind kind = Kind::kAnswered;
  v1::ClientResponse response;  // kAnswered; all parts merged, the last one's error
};

// Calls of this client meet no ClientFaults.
inline constexpr uint32_t kReliableClient = 900;

class World {
 public:
  using Done = absl::AnyInvocable<void(CallResult)>;

  // `engines` empty: the modelled one. With `shared`, the world runs at the same time as that
  // loop's world, and may step only when the next event is its own (EventLoop::NextLoop).
  World(const RunOptions& options, ProgramFactory factory, EngineStoreFactory engines = {},
        EventLoop* shared = nullptr);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  EventLoop& loop() { return loop_; }
  TraceLog& trace() { return trace_; }
  SimFabric& fabric() { return fabric_; }
  const RunOptions& options() const { return options_; }
  // Null: nobody listens. It outlives the world.
  void SetRecorder(Recorder* recorder);
  void Record(TraceEvent::Kind kind, ActorId actor, uint64_t id, absl::string_view text);

  // Dispatches one event and buries who died of it. False where none is left.
  bool Step();

  // node1 now, the others by RunOptions::join_delay.
  void StartAll();
  // All but those that stay away for good.
  void StartWhoIsDown();
  // The node dies and comes back at once with an empty disk and engine.
  void Wipe(NodeId node);
  // What the folders of a node held when it was stopped.
  struct Folders {
    std::vector<std::pair<std::string, std::string>> files;
    env::KvBatch engine;
  };
  // Both restart the node. They require that no device fails.
  Folders CopyFolders(NodeId node);
  void PutBack(NodeId node, const Folders& folders);
  // Replaces a machine whose disk is damaged. The node starts with an empty disk and engine.
  void Renew(NodeId node);
  // Whether a fault has damaged its disk for good. It may not have noticed yet.
  bool Damaged(NodeId node) const { return slots_[node.value()].damage.has_value(); }
  // Plants damage in the node's engine, which counts as corrupted until its folders are emptied.
  bool Corrupt(NodeId node, Corruption corruption);
  bool Corrupted(NodeId node) const { return slots_[node.value()].engine_store->corrupted(); }
  const SimDiskState& disk(NodeId node) const { return slots_[node.value()].disk_state; }
  // The files in the node's Raft folder; empty if it is down. Requires that no device fails.
  std::vector<std::string> FileNames(NodeId node) const;
  // An operator's changes to a node's config. They take effect at its next start.
  struct ConfigChanges {
    bool clears_bootstrap = false;
    std::optional<uint32_t> shards;
    std::optional<uint64_t> memory_budget_bytes;
    std::optional<NodeKnobs> knobs;
    std::string zone;
    bool holds_upgrade = false;
    uint64_t moved_nodes = 0;  // as in ProgramOptions
  };
  ConfigChanges& config_changes(NodeId node) {
    incidents_.NoteTampering();
    return slots_[node.value()].config_changes;
  }
  void ReportFreeBytes(NodeId node, uint64_t bytes) {
    slots_[node.value()].disk_faults.free_bytes = bytes;
  }
  // While set, a group's config need not be what the number of its voters suggests.
  void SetReshaping(bool reshaping) { reshaping_ = reshaping; }
  bool reshaping() const { return reshaping_; }
  uint32_t ever_started_count() const;
  bool Up(NodeId node) const;
  // Whether RunOptions::mistake is in its config: until it starts for a second time.
  bool RunsMistaken(NodeId node) const;
  // All but the nodes that lost their disks, which have stopped by themselves, and those
  // that are never restarted or that nobody reaches.
  bool AllUp() const;
  // Whether the node itself is there and works as it should once the faults have ended,
  // and whether a link stays cut.
  bool Sound(NodeId node) const;
  bool CutForever(NodeId from, NodeId to) const { return cut_forever_.count({from, to}) > 0; }
  // Whether it is not sound, or to blame for such a link.
  bool Faulty(NodeId node) const { return !Sound(node) || Blamed(node); }
  // "node3 is never restarted", "node1 -> node2 is cut, a sync of node2 takes up to 1s";
  // empty: nothing is.
  std::string WhyFaulty(NodeId node) const;
  // Whether it is up and runs what is due.
  bool Awake(NodeId node) const;
  // Whether its disk takes anything more.
  bool HasRoom(NodeId node) const { return slots_[node.value()].disk_faults.capacity_bytes > 0; }
  // Whether it runs on after its engine told it of damage.
  bool IgnoresDamage(NodeId node) const;
  // Whether it has written to its engine during a write stall.
  bool IgnoresStall(NodeId node) const;
  // At most this long it takes to sync a file, but for stalls.
  Duration SlowestSync(NodeId node) const {
    const DiskFaults& faults = slots_[node.value()].disk_faults;
    return faults.sync_latency_max + std::max(faults.stalled_until - now(), Duration());
  }
  // Ends the faults of the node's devices, as EndFaults does.
  void Cure(NodeId node) { EndDiskFaults(node); }
  // The node that ran last took a path that is rare in this run.
  void OnRarePath();
  // Null where the node is down.
  Program* program(NodeId node);
  SimWorkers* workers(NodeId node) const;
  void VisitReplicas(NodeId node, absl::FunctionRef<void(const ReplicaView&)> visit) const;
  // As Program::VisitNews; for one caller.
  void VisitNews(NodeId node, absl::FunctionRef<void(const ReplicaView&)> visit) const;
  // Who leads the newest term that anybody leads.
  std::optional<NodeId> LeaderOf(ShardId group) const { return FindReplica(group, true); }
  // The engine's present content; null where the node is down.
  const env::KvReader* engine(NodeId node) const;
  // What replicas have applied since the last call.
  std::vector<AppliedBatch> TakeApplied() { return applied_.Take(); }
  // Likewise, whose state has begun to give way to a snapshot's.
  std::vector<InstallBegun> TakeInstallsBegun() { return applied_.TakeInstallsBegun(); }

  // Hears of every write that a node's disk has made durable; an empty name: the disk
  // was replaced.
  using DurableListener = std::function<void(NodeId node, absl::string_view name, uint64_t offset,
                                             absl::string_view bytes)>;
  void SetDurableListener(DurableListener listener);
  // Hears of every batch that a node's engine takes, before it is there.
  using WriteListener = std::function<void(NodeId node, ShardId group, LogIndex index,
                                           const env::KvReader& before, const env::KvBatch& batch)>;
  void SetWriteListener(WriteListener listener) { write_listener_ = std::move(listener); }
  // Is called for the same batches, with the index of the log entry that they belong to.
  using ApplyListener = std::function<void(ShardId group, LogIndex index, const env::KvBatch&)>;
  void SetApplyListener(ApplyListener listener) { apply_listener_ = std::move(listener); }
  // Likewise, for DerivedState.
  using BatchListener = std::function<void(NodeId, ShardId, LogIndex, const env::KvBatch&)>;
  void SetBatchListener(BatchListener listener) { batch_listener_ = std::move(listener); }

  // Plays `plan` from now on; triggers count from here.
  void Play(const FaultPlan& plan);
  // As above, and notes what comes before each action.
  void PlayAndNote(const FaultPlan& plan);
  const std::vector<FaultMoment>& moments() const { return moments_; }
  void EndFaults();
  // Whether calls of disks and engines fail by the rates of the options, as at first.
  void LetDevicesFail(bool fail);
  bool faults_on() const { return faults_on_; }
  // Whether links lose messages and clients fail at their rates, as they do at first.
  void LetCallsFail(bool fail);
  void Apply(const FaultAction& action);

  // From client number `client`; `write` marks what a gateway crash may hit. If the request
  // opens a transaction, `begun` receives the response with its id before `done` is called.
  void Call(uint32_t client, NodeId gateway, const v1::ClientRequest& request, bool write,
            Done done, Done begun = nullptr);
  // Like Call, but the responses are not merged, and `done` receives only the last one.
  struct Reader {
    Program::Reply on_part;  // is called in the gateway's event, so it may only schedule events
    Program::Backlog backlog;
  };
  void Stream(uint32_t client, NodeId gateway, const v1::ClientRequest& request, Reader reader,
              Done done);
  // From now on, calls without credentials are made as this user. Bolt clients must do likewise.
  void LogIn(std::string user) { login_ = std::move(user); }
  const std::string& login() const { return login_; }
  // The gateway refuses new connections of all other clients, until this is called with kNoNode.
  void Reserve(NodeId gateway, uint32_t client) { reserved_ = {gateway, client}; }
  bool TurnsAway(NodeId gateway, uint32_t client) const {
    return gateway == reserved_.first && client != reserved_.second;
  }
  // What LOAD CSV reads, on every node.
  // The saved file of the read cache.
  std::string& saved_cache(NodeId node) { return slots_[node.value()].saved_cache; }
  SimCsvFiles& csv_files() { return csv_files_; }
  SimBucket& bucket() { return *bucket_; }
  // Call it before a node starts.
  void ShareBucketOf(const World& other) { bucket_ = other.bucket_; }

  // A batch or statement that its gateway has, and has not answered yet.
  struct WaitingCall {
    uint64_t id;
    uint32_t client;
    NodeId gateway;
    Duration timeout;  // of the request
  };
  void VisitWaiting(absl::FunctionRef<void(const WaitingCall&)> visit) const;
  // Calls that a node has left without an answer since the last call, though it was shut
  // down in order and had time left.
  std::vector<WaitingCall> TakeDeserted() { return std::exchange(deserted_, {}); }

  Incidents& incidents() { return incidents_; }

  // The life on which a client's own timers run.
  Life ClientLife(uint32_t client);

  // Why the last attempt to start a node failed; OK where none did.
  const absl::Status& start_failure() const { return start_failure_; }
  const std::map<std::string, uint64_t>& fault_counts() const { return fault_counts_; }
  uint64_t self_halts() const { return self_halts_; }
  const Halt& last_halt(NodeId node) const { return slots_[node.value()].halt; }
  Duration now() const { return loop_.now(); }
  // The newest cluster version that the node's program knows, that any of its programs so
  // far has known, and whether any action of this run has changed a program.
  uint32_t ProgramVersion(NodeId node) const { return slots_[node.value()].runs; }
  uint32_t KnownVersion(NodeId node) const { return slots_[node.value()].known; }
  bool upgrades() const { return newest_ > options_.version; }
  // Until when an operator has had leaders handed over so far: an order, or a drain.
  Duration handed_over_until() const { return handed_over_until_; }
  // Bumped at each start and crash: what is known of replicas must be read anew.
  uint64_t incarnation(NodeId node) const;

 private:
  struct Incarnation;
  // A crash that waits for its moment.
  struct ArmedCrash {
    CrashMoment moment;
    bool power;
  };
  struct Slot {
    SimDiskState disk_state;
    std::unique_ptr<EngineStore> engine_store;
    std::string saved_cache;  // it is not replaced with the disk, so that stale ones occur
    DiskFaults disk_faults;
    KvFaults kv_faults;
    std::unique_ptr<Incarnation> live;
    bool wanted_up = false;
    uint64_t starts = 0;
    uint32_t version = 0;             // what the program that it is started with knows
    uint32_t runs = 0;                // and the one that was started last
    uint32_t known = 0;               // the most of all that were started
    std::optional<FaultKind> damage;  // of its disk, for good
    bool lost = false;                // it has stopped for that
    bool gone = false;                // it is never restarted
    Duration always_slow;             // the least that its disk's longest sync takes; 0: none
    std::optional<ArmedCrash> armed;
    ConfigChanges config_changes;
    uint32_t identity_crashes = 0;  // so far
    bool writes_identity = false;   // its temporary identity file existed after its last event
    uint32_t events_to_crash = 0;   // until the write of that file is cut short; 0: it is not
    Halt halt;
  };
  struct Slowness {
    Duration delay_mean;            // 0: as the others
    uint64_t bytes_per_second = 0;  // 0: any
  };
  struct PendingCall {
    uint32_t client;
    NodeId gateway;
    bool write;
    std::optional<Duration> timeout;  // once the gateway has it, where it has one
    v1::ClientResponse merged;
    Done done;
    Done begun;
    Reader reader = {};  // of Stream
  };

  void ListenToDisk(NodeId node);
  void EmptyFolders(NodeId node);
  // `prepare` runs before the program is made.
  void Start(NodeId node, const std::function<void(Incarnation&)>& prepare = nullptr);
  void ScheduleStart(NodeId node, Duration delay);
  void StartOnceFormed(NodeId node);
  void Crash(NodeId node, bool power);
  // Destroys the program and what hangs off it; the durable state takes the crash.
  void Bury(NodeId node, bool power);
  void BuryTheHalted();
  void NoteHalt(NodeId node, const absl::Status& reason);
  void Schedule(const FaultAction& action, std::optional<uint32_t> noted_as);
  void CountMilestones();
  // What waited for what has happened now.
  void PullTriggers(NodeId node);
  // Applies what is due, unless it has to wait (RunOptions::spares_majorities).
  void ApplyOrWait(const FaultAction& action);
  bool CanDoWithout(NodeId lost) const;
  void NoteMoments(uint32_t number, const FaultAction& action);
  // Of Apply, what is done to each target.
  void Strike(NodeId node, const FaultAction& action);
  // Crashes whose moment is now.
  void StrikeArmed(NodeId node);
  // Implements RunOptions::identity_crashes, after an event of the node.
  void StrikeIdentityWrite(NodeId node);
  ProgramOptions ConfigOf(NodeId node) const;
  // It dies, and its supervisor starts it again.
  void Reboot(NodeId node, bool power);
  void Misread(NodeId node);
  // What Damages() is said of.
  void Damage(NodeId node, FaultKind how);
  void FillDisk(NodeId node, Duration amount);
  void SlowDisk(NodeId node, const FaultAction& action);
  // What became of its disk leaves it no way to go on.
  bool HasToStop(NodeId node) const;
  // For a link that stays cut.
  bool Blamed(NodeId node) const;
  void EndDiskFaults(NodeId node);
  void StepWall(NodeId node, Duration amount);
  // Shut down in order, and started again by its supervisor.
  void Drain(NodeId node, Duration limit);
  void BeginDrain(NodeId node, Duration limit);
  void Transfer(NodeId node, ShardId group, NodeId to);
  void ChangeProgram(NodeId node, uint32_t version, Duration drain);
  // All nodes run the newest program that any of them has run.
  void FinishUpgrade();
  // Whether the node's copies may go, and go now: who is left votes in every group.
  bool MayDamageNow(NodeId node) const;
  void GiveUpIfLost(NodeId node, const absl::Status& why);
  // Empty where there is no such node now, for example no leader.
  std::vector<NodeId> Resolve(const FaultTarget& target);
  std::optional<NodeId> FindReplica(ShardId group, bool leader) const;
  void Partition(const std::vector<std::vector<NodeId>>& groups);
  void Cut(const FaultAction& action);
  void Heal(const FaultAction& action);
  // All but what is cut for ever.
  void HealAll();
  void SetNetwork(const NetworkRates& rates);
  void SetLinks(const LinkProfile& profile);
  // Of a link, or all that come from or go to the targets.
  void VisitLinks(const FaultAction& action, absl::FunctionRef<void(NodeId, NodeId)> visit);
  void FilterLinks(const FaultAction& action);
  void SlowLinks(const FaultAction& action);
  void OnReply(uint64_t call, v1::ClientResponse response);
  void Settle(uint64_t call, CallResult result, const char* kind, uint64_t payload,
              Duration after = Duration());
  // Whether a fault between clients and gateways happens now.
  bool ClientFault(uint32_t client, ChoiceKind kind, uint32_t ppm);
  void Say(env::LogLevel level, ActorId actor, absl::string_view text);
  Duration ClientDelay(ActorId actor);
  Duration BreakDelay(ActorId actor);

  const RunOptions options_;
  const ProgramFactory factory_;
  const FaultAtlas atlas_;
  const EngineStoreFactory engines_;
  EventLoop loop_;
  TraceLog trace_;
  SimFabric fabric_;
  SimCsvFiles csv_files_;
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  LinkProfile links_;                                     // of the links that nothing slows
  std::map<std::pair<NodeId, NodeId>, Slowness> slowed_;  // by a fault
  // Links that stay cut, and the node to blame.
  std::map<std::pair<NodeId, NodeId>, NodeId> cut_forever_;
  const Life world_life_;
  std::vector<Slot> slots_;
  AppliedBatches applied_;
  LoadedBatches loaded_;
  DurableListener durable_listener_;
  WriteListener write_listener_;
  ApplyListener apply_listener_;
  BatchListener batch_listener_;
  std::vector<Life> client_lives_;
  std::vector<uint64_t> client_questions_;  // asked of Choices, by client
  std::map<uint64_t, PendingCall> calls_;
  uint64_t next_call_ = 1;
  std::string login_;
  std::pair<NodeId, uint32_t> reserved_ = {kNoNode, 0};
  bool faults_on_ = true;
  bool devices_fail_ = true;
  std::optional<uint32_t> held_drop_ppm_;  // while no call fails
  bool reshaping_ = false;
  uint32_t armed_count_ = 0;
  std::optional<Milestones> milestones_;  // where somebody asks for them
  std::vector<FaultAction> waiting_;      // for their triggers
  std::vector<FaultMoment> moments_;
  absl::Status start_failure_;
  std::map<std::string, uint64_t> fault_counts_;
  uint64_t self_halts_ = 0;
  Duration handed_over_until_;
  uint32_t newest_;  // of all programs so far
  std::vector<WaitingCall> deserted_;
  Incidents incidents_;
};

}  // namespace graphdb::sim
