// ScriptedNode: a place to run the jobs of core/cluster without a cluster. Its meta group and its
// shards are plain messages that a trial sets, so a job can meet any state in microseconds: an
// older release, a lost hold, a miscount, or shards that are halfway through a change.
//
//   ScriptedNode node(loop, /*number=*/0, /*num_shards=*/2);
//   node.shards[1].set_written(true);
//   const auto replies = node.Await(control::ControlAll(node.context(), {}));
//
// The shards take, advance and release holds, close timestamps, and adopt roles and schemas. The
// meta group issues timestamps and stores its cells by compare-and-set.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/cluster/control/context.h"
#include "core/cluster/peer/peer_link.h"
#include "core/env/memory_sorter.h"
#include "core/env/remote.h"
#include "core/storage/memory_kv.h"
#include "core/txn/client/transaction_manager.h"
#include "sim/env/engine_store.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_random_source.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim::jobs {

class ScriptedNode final : cluster::RouterHost,
                           cluster::ControlHost,
                           cluster::PeerHandler,
                           env::Network,
                           env::Remote,
                           env::EventLog,
                           env::Process {
 public:
  using NodeReply = std::function<void(const v1::NodeResponse&)>;
  // Unset: the connection is refused.
  using CallReply = std::function<void(std::optional<v1::ClientResponse>)>;
  struct Engine final : storage::MemoryKv {
    void Verify(env::KvVerification what, Done done) override { verify(what, std::move(done)); }
    std::unique_ptr<env::SortedLoad> NewLoad() override { return std::make_unique<BatchLoad>(); }
    std::unique_ptr<env::Sorter> NewSorter(size_t) override {
      return std::make_unique<env::MemorySorter>(sorter_fault, sorter_fault);
    }

    std::function<void(const env::KvVerification&, Done)> verify;
    env::MemorySorter::Fault sorter_fault = absl::OkStatus;
  };

  // The cluster has three members, and an id that follows from `number`.
  ScriptedNode(EventLoop& loop, uint32_t number, uint16_t num_shards);

  const cluster::control::Context& context() const { return context_; }
  cluster::control::JobRef NewJob(v1::AdminRequest request = {}) const;
  std::string cluster_id() const;
  void SetVersion(uint32_t version);
  void SetRole(const v1::LiveRole& role);
  // Makes every address lead to `other`, which serves the calls of a live migration.
  void LinkTo(ScriptedNode& other);
  void After(Duration delay, env::Scheduler::Callback action);
  void SetLateness(Duration lateness) { scheduler_.SetLateness(lateness); }

  // Runs the loop until the task has ended. A task that does not end fails a check.
  template <typename T>
  T Await(Task<T> task) {
    std::optional<T> result;
    Spawn(std::move(task), [&result](T value) { result.emplace(std::move(value)); });
    RunUntil([&result] { return result.has_value(); });
    return *std::move(result);
  }
  // The same, but this node's request with the number `failing`, counted from 1, fails without an
  // effect. If the task then reports a transient error, `make` is called for another.
  template <typename Make>
  auto AwaitDespite(uint64_t failing, Make make) {
    failing_in_ = failing;
    auto result = Await(make());
    const bool has_failed = std::exchange(failing_in_, 0) == 0 && failing != 0;
    if (!has_failed) return result;
    Pass(kOutage);
    return absl::IsUnavailable(StatusIn(result)) ? Await(make()) : std::move(result);
  }
  void RunUntil(absl::FunctionRef<bool()> condition);
  void Pass(Duration time) { loop_.RunUntil(loop_.now() + time); }
  bool Within(Duration time, absl::FunctionRef<bool()> condition);
  // Runs the loop until no event is left.
  void Settle();

  cluster::NodeOptions options;
  cluster::Identity identity;
  Engine engine;
  v1::MetaStateView meta;
  v1::FoundMarks marks;  // without `last_timestamp`, it is that of the newest timestamp
  std::vector<v1::ShardControlReply> shards;
  uint64_t last_timestamp = 1'000;
  bool is_draining = false;
  bool holds_upgrade = false;

  // All of these may be null. The first two run before the request is served, and a control entry
  // is refused if `accepts` returns false. Without `on_read`, the graph is empty.
  std::function<void(const v1::MetaRequest&)> before_meta;
  std::function<bool(uint16_t shard, const v1::ShardControl&)> accepts;
  std::function<v1::ShardResponse(uint16_t shard, const v1::ShardRequest&)> on_read;
  std::function<void(NodeId, const v1::NodeRequest&, NodeReply)> on_node;
  std::function<void(const std::string& address, const v1::ClientRequest&, CallReply)> on_call;

  // The control entries with an action that the shards have accepted.
  std::vector<std::pair<uint16_t, v1::ShardControl>> applied;
  absl::Status halted;

 private:
  using RpcReply = absl::AnyInvocable<void(cluster::RpcResponse)>;

  // A request to a shard is repeated for six seconds.
  static constexpr Duration kOutage = Duration::Milliseconds(8'500);

  static const absl::Status& StatusIn(const absl::Status& status) { return status; }
  template <typename T>
  static const absl::Status& StatusIn(const absl::StatusOr<T>& result) {
    return result.status();
  }
  bool Fails() { return failing_in_ != 0 && --failing_in_ == 0; }
  void Serve(NodeId node, ShardId group, const std::string& body, RpcReply reply);
  v1::MetaResponse ServeMeta(const v1::MetaRequest& request);
  v1::ShardResponse ServeShard(uint16_t number, const v1::ShardRequest& request);

  NodeId LeaderOf(ShardId) const override { return options.self; }
  void ServeLocally(ShardId group, std::string body, RpcReply reply) override;
  const shard::ShardMap& Map() const override { return map_; }
  const v1::MetaStateView* KnownMeta() const override { return &meta; }
  bool Hears(NodeId) const override { return false; }
  bool holds_version() const override { return holds_upgrade; }

  const v1::MetaStateView& Meta() const override { return meta; }
  const cluster::GroupHost* Group(ShardId) const override { return nullptr; }
  void VisitHosts(absl::FunctionRef<void(const cluster::GroupHost&)>) const override {}
  const storage::AdjacencyCache& Adjacency() const override { return adjacency_; }
  bool groups_started() const override { return true; }
  bool draining() const override { return is_draining; }
  bool declines_leadership() const override { return false; }
  uint64_t LogBytes() const override { return 0; }
  uint64_t LogSegments() const override { return 0; }
  void CompactLog(absl::AnyInvocable<void(absl::Status)>) override {}
  const std::string* AnnouncedRole(ShardId shard) const override;
  std::string Ailment() const override { return ""; }
  bool HasStoppedAsOutdated(NodeId) const override { return false; }
  void ExpectUsers(uint64_t) override {}
  absl::Status ForceAlone(ShardId, Term, std::string) override { return absl::OkStatus(); }
  txn::TransactionManager& transactions() override { return transactions_; }

  void OnDeclines(NodeId) override {}
  uint32_t newest_version() const override { return options.newest_version; }
  void OnNewest(NodeId, uint32_t) override {}
  void OnRaftMessage(NodeId, absl::string_view) override {}
  void OnHello(NodeId, const v1::PeerMessage&) override {}
  void OnSnapshotPiece(NodeId, v1::SnapshotPiece) override {}
  void OnSnapshotAck(NodeId, const v1::SnapshotAck&) override {}
  void OnRequest(NodeId from, StoreId store, cluster::RpcRequest request) override;

  void Send(NodeId to, std::string message) override;
  void SetReceiver(Receiver) override {}
  void Call(env::RemoteCall call) override;
  void Log(env::LogLevel, absl::string_view, absl::string_view) override {}
  void Halt(const absl::Status& reason) override { halted = reason; }

  EventLoop& loop_;
  const shard::ShardMap map_;
  SimClock clock_{loop_, ClockModel()};
  SimScheduler scheduler_;
  SimRandomSource random_{loop_.seed(), scheduler_.life()};
  SimDiskState disk_state_;
  const DiskFaults disk_faults_ = {};
  SimDisk disk_{scheduler_, disk_state_, Random(0), disk_faults_};
  env::Env env_{clock_, scheduler_, *this, disk_, engine, random_, *this, *this, this};
  cluster::PeerLink link_{env_, identity, *this};
  cluster::Router router_{options, env_, link_, *this};
  // The life is so short that a job of a few dozen requests outlasts it.
  txn::TransactionManager transactions_{router_, Random(0), {.life = Duration::Milliseconds(4)}};
  cluster::BackgroundBudget background_{env_};
  const cluster::control::Context context_{options, env_, identity, router_, *this, background_};
  const storage::AdjacencyCache adjacency_{0};
  mutable std::string announced_;
  uint64_t failing_in_ = 0;                  // requests
  std::map<uint16_t, Duration> down_until_;  // by shard
};

}  // namespace graphdb::sim::jobs
