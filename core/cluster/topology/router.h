// Router: how this node reaches shards, timestamps and ids, wherever their
// leaders are: txn::ShardClient over the groups' own knowledge of their leaders.
//
// Place: between the gateway side of the node (transactions, queries) and the
// serving sides (ShardHost, MetaHost) here and on the other nodes.
//
// Invariants:
//   1. A request is sent again only after NOT_LEADER, BUSY or silence; every
//      request may safely be sent twice (core/txn/client/shard_client.h).
//   2. Timestamps are asked for in batches of those already waiting; none is
//      kept in stock.
//   3. Silence ends a request after kSendFor, unless the leader is known to be merely busy: it
//      answers an empty read while a statement waits for a large one, or it is the only node.
//      A commit, or a request for timestamps or ids, lasts up to kBusyFor while the leader is
//      heard.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/topology/detours.h"
#include "core/cluster/topology/encoded_request.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/shard/shard_map.h"
#include "core/txn/client/shard_client.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

// RpcRequest.group of requests to the node itself.
inline constexpr ShardId kNodeGroup{0xfffe};

// What the router needs of the node it runs on.
class RouterHost {
 public:
  virtual ~RouterHost() = default;
  // kNoNode where this node does not know.
  virtual NodeId LeaderOf(ShardId group) const = 0;
  // The current term of this node's replica; 0 if it has none.
  virtual Term TermOf(ShardId group) const { return Term(); }
  // A request to a group's serving side on this very node.
  virtual void ServeLocally(ShardId group, std::string body,
                            absl::AnyInvocable<void(RpcResponse)> reply) = 0;
  virtual const shard::ShardMap& Map() const = 0;
  // As this node's replica of the meta group has it, which may lag. Null if there is none.
  virtual const v1::MetaStateView* KnownMeta() const { return nullptr; }
  // Whether something came from that node just now.
  virtual bool Hears(NodeId node) const = 0;
  // Whether the link to that node loses messages, although the node is heard.
  virtual bool HasFaultyLink(NodeId node) const { return false; }
  // Whether that is so for most links of this node.
  virtual bool IsCutOff() const { return false; }
  virtual bool holds_version() const { return false; }
};

class Router final : public txn::ShardClient {
 public:
  static constexpr Duration kSendFor = Duration::Milliseconds(2000);
  static constexpr Duration kCallFor = Duration::Milliseconds(600);
  // For a read that its leader, although it is heard, did not answer at once. The time beyond
  // kCallFor does not count against kSendFor.
  static constexpr Duration kSlowCallFor = Duration::Milliseconds(1500);
  static constexpr Duration kBusyFor = Duration::Seconds(10);  // cluster.busy_leader_wait
  // How long a node without peers waits for itself: the longest timeout of a statement.
  static constexpr Duration kAloneFor = Duration::Seconds(600);
  // The scan of a large replica may take hours. The caller gives up sooner if the node is silent.
  static constexpr Duration kAskNodeForMax = Duration::Seconds(int64_t{48} * 3600);
  // Between two attempts: doubled each time, up to the longest.
  static constexpr Duration kPause = Duration::Milliseconds(20);
  static constexpr Duration kPauseMax = Duration::Milliseconds(100);

  Router(const NodeOptions& options, env::Env& env, PeerLink& link, RouterHost& host);

  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId shard, v1::ShardRequest request) override;
  void BeginReads(Timestamp ts, const absl::Status* stop) override { readers_.emplace(ts, stop); }
  void EndReads(Timestamp ts, const absl::Status* stop) override;
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override;
  Task<absl::StatusOr<txn::TimestampBlock>> GetTimestampBlock(uint32_t spares) override;
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t count) override;
  uint64_t IdFloor() const override { return news_.id_floor; }
  uint32_t ClusterVersion() const override;
  bool HoldsVersion() const override { return host_.holds_version(); }
  bool IsOnlyNode() const override { return options_.peers.size() == 1; }
  std::optional<Instant> LastStartOnOtherLoop() const override {
    return LastStartBeside(env::kNodeLoop);
  }
  uint64_t users_revision() const { return news_.users_revision; }
  const TimestampNews& news() const { return news_; }
  // The gateway of that loop begins a transaction.
  void NoteStart(env::LoopId loop);
  std::optional<Instant> LastStartBeside(env::LoopId loop) const;
  // Whether a message of the node has arrived lately.
  bool Hears(NodeId node) const { return host_.Hears(node); }
  bool HasFaultyLink(NodeId node) const { return host_.HasFaultyLink(node); }
  const v1::MetaStateView* KnownMeta() const { return host_.KnownMeta(); }
  Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Schema() override;
  absl::StatusOr<std::string> RunProgram(absl::string_view program,
                                         std::vector<graph::Node> nodes) override;
  Task<void> Sleep(Duration duration) override;
  Instant Now() const override { return env_.clock.Monotonic(); }
  const shard::ShardMap& map() const override { return host_.Map(); }

  // As Send, but reuses the memory of `*response`, which must outlive the task. A long scan
  // would otherwise spend much of its time allocating entries.
  Task<absl::Status> SendInto(ShardId shard, v1::ShardRequest request, v1::ShardResponse* response);
  // As Send. Returns the encoded ShardResponse.
  Task<absl::StatusOr<std::string>> SendEncoded(EncodedRequest request);
  // The first of `count` timestamps in a row, all issued after the call.
  Task<absl::StatusOr<Timestamp>> GetTimestamps(uint32_t count, bool for_new_leader = false);
  Task<absl::StatusOr<v1::MetaResponse>> AskMeta(v1::MetaRequest request);
  // A request to the node itself, by way of another one where it is silent.
  Task<CallResult> ReachNode(NodeId node, std::string body, Duration timeout);
  // The same for a cheap request that may run twice. During a detour it also takes the direct
  // link, so a node that has returned answers even if the node in between has just failed.
  Task<CallResult> ProbeNode(NodeId node, std::string body, Duration timeout);
  // For a node that has no way to the leader of the request's group, or to the node meant.
  void PassOn(RpcRequest request, absl::AnyInvocable<void(RpcResponse)> reply);

 private:
  // One call to one node; an error where it did not answer.
  Completion<CallResult> CallNode(NodeId node, ShardId group, std::string body, Duration timeout);
  // Hands a request on and brings the answer back.
  Task<RpcResponse> Relay(NodeId to, RpcRequest request, Duration timeout);
  // Those that may know the leader, and a way to it.
  std::vector<NodeId> Helpers(NodeId leader) const;
  // One call of the leader, by the helper where there is one.
  Completion<CallResult> CallOnce(NodeId leader, NodeId helper, ShardId group, std::string body,
                                  Duration timeout);

  enum class Patience : uint8_t {
    kNone,
    kAfterTimeout,  // then kAtOnce
    kAtOnce,        // kSlowCallFor applies
    kWhileHeard,    // kBusyFor applies
  };
  // Calls the leader of `group` until `again(body)` says that the answer is final. The arguments
  // outlive the task.
  Task<absl::StatusOr<std::string>> CallLeader(ShardId group, const std::string& body,
                                               std::function<bool(const std::string&)> again,
                                               Patience patience = Patience::kNone,
                                               const EncodedRequest* read = nullptr);
  bool IsAlive(NodeId node) const;
  absl::Status FailureOf(const CallResult& answer, ShardId group, NodeId asked) const;

  enum class Reader : uint8_t { kNone, kWaiting, kStopped };  // the statement behind a read
  Reader ReaderAt(Timestamp ts) const;
  // Sends `read` without anything to read, which a leader answers without a worker. The result is
  // resolved only if it does.
  Completion<bool> ProbeLeader(NodeId leader, const EncodedRequest& read);
  // Ends a call that may wait very long once its statement has stopped or its leader is silent.
  void WatchRead(Timestamp ts, NodeId leader, Instant begun, Completion<CallResult> call);
  Task<void> FetchTimestamps();

  struct Waiter {
    uint32_t count = 1;
    bool for_new_leader = false;
    Completion<absl::StatusOr<Timestamp>> completion;
  };

  const NodeOptions& options_;
  env::Env& env_;
  PeerLink& link_;
  RouterHost& host_;
  Detours detours_;
  std::multimap<Timestamp, const absl::Status*> readers_;
  std::vector<Waiter> waiting_;
  bool fetching_ = false;
  TimestampNews news_;
  env::LoopId last_starter_;
  std::optional<Instant> last_start_;
  std::optional<Instant> last_start_beside_;  // on another loop than `last_starter_`
  std::shared_ptr<const v1::Schema> schema_ = std::make_shared<const v1::Schema>();
};

}  // namespace graphdb::cluster
