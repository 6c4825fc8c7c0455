// PeerLink: this node's side of every conversation with the other nodes: it
// frames and unframes PeerMessages, gathers Raft messages until the end of an
// event, and matches the answers of calls to their callers.
//
// Place: between the actors of core/cluster and env::Network.
//
// Invariants:
//   1. A message of another cluster goes nowhere but to the Hello handler.
//   2. A call ends exactly once: with its answer, or with kUnavailable when its
//      time is over. The peer may still act on it after that.
//   3. Call ids are drawn so that no later incarnation of this node repeats
//      them: an answer to a dead incarnation meets no call.
//   4. Once the cluster key is enforced, a message of a sender without it goes
//      nowhere but to the stranger handler (rule A2).
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/flat_map.h"
#include "core/base/ids.h"
#include "core/base/lookup_map.h"
#include "core/cluster/peer/identity.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

struct RpcRequest {
  uint64_t id = 0;
  ShardId group = {};
  std::string body = {};
  bool pass_on = false;  // to the group's leader, or to `node` where it is for a node itself
  NodeId node = NodeId(0);
  Term term = {};  // of the sender's replica of `group`; 0: not stated
};

struct RpcResponse {
  uint64_t id = 0;
  absl::Status status = {};  // of handing the request on; OK where `body` answers
  std::string body = {};
};

// The answer to a call; kUnavailable where none came in time.
using CallResult = absl::StatusOr<RpcResponse>;

// What PeerLink hands messages to; implemented by the node.
class PeerHandler {
 public:
  virtual ~PeerHandler() = default;
  // Whether this node is not to lead: said in every message.
  virtual bool declines_leadership() const = 0;
  // `from` says so; it comes before what else its message holds.
  virtual void OnDeclines(NodeId from) = 0;
  // The newest cluster version that this program knows: said in every message where it is
  // not the first.
  virtual uint32_t newest_version() const = 0;
  // While this is true, only a greeting says what the program knows. No leader of any release then
  // raises the cluster version (rule V2).
  virtual bool holds_version() const { return false; }
  // What `from` knows, with every message of this cluster, likewise before the rest.
  virtual void OnNewest(NodeId from, uint32_t newest) = 0;
  virtual void OnRaftMessage(NodeId from, absl::string_view bytes) = 0;
  // Comes before the Raft messages, which may commit these entries.
  virtual void OnValidEntries(const v1::ValidEntries& entries) {}
  virtual void OnHello(NodeId from, const v1::PeerMessage& message) = 0;
  // A Hello, its reply or a refusal from a sender that has not proved its membership.
  virtual void OnStranger(NodeId from, const v1::PeerMessage& message) {}
  // False: the store is retired, and its message is dropped.
  virtual bool Accepts(NodeId from, StoreId store) { return true; }
  virtual void OnPresence(NodeId from, StoreId store, const v1::Presence& presence) {}
  virtual void OnLinkProbe(NodeId from, const v1::LinkProbe& probe) {}
  virtual void OnSnapshotPiece(NodeId from, v1::SnapshotPiece piece) = 0;
  virtual void OnSnapshotAck(NodeId from, const v1::SnapshotAck& ack) = 0;
  // The answer goes to PeerLink::Respond with the request's id.
  virtual void OnRequest(NodeId from, StoreId store, RpcRequest request) = 0;
};

class PeerLink {
 public:
  PeerLink(env::Env& env, const Identity& identity, PeerHandler& handler);

  void OnMessage(NodeId from, absl::string_view bytes);
  // Requires that the cluster key is enforced.
  void OnStranger(NodeId from, absl::string_view bytes);
  // Nothing is sent or received any more.
  void Mute() { muted_ = true; }
  const std::string& cluster_id() const { return identity_.cluster_id; }
  // If true, every member knows cluster version 4.
  bool has_cluster_key() const { return !identity_.record.cluster_key().empty(); }
  // Counts `bytes` against the rate of all transfers of replicas from this node. Returns how long
  // the next piece has to wait.
  Duration PaceTransfer(uint64_t bytes, uint64_t bytes_per_second);

  // Leaves at the next FlushRaft, together with what else goes to `to`. While
  // corked FlushRaft does nothing: a tick of many groups makes one message per node.
  // An urgent message may overtake others (env::Network::SendUrgent).
  void QueueRaft(NodeId to, std::string bytes, bool urgent = false);
  // Leaves with the next Raft message to `to`, and may be lost.
  void QueueValidEntry(NodeId to, ShardId group, Term term, LogIndex index);
  void FlushRaft();
  // Meanwhile, Raft messages are dropped instead of sent.
  void HoldRaft(bool hold) { holds_raft_ = hold; }
  void Cork() { corked_ = true; }
  void Uncork();
  void Send(NodeId to, v1::PeerMessage message, bool urgent = false);

  // Assigns the request's id.
  Completion<CallResult> Call(NodeId to, RpcRequest request, Duration timeout);
  void Respond(NodeId to, RpcResponse response);
  uint64_t calls_timed_out() const { return calls_timed_out_; }

 private:
  struct PendingCall {
    Completion<CallResult> completion;
    env::TimerId timer;
  };

  bool IsOurs(absl::string_view cluster_id) const;
  void OnBody(NodeId from, v1::PeerMessage& message);
  // Adds what this node says of itself in every message.
  std::string Encode(v1::PeerMessage& message) const;
  void SendRaft(NodeId to, std::vector<std::string>& messages, bool urgent);
  void FinishCall(uint64_t id, CallResult&& result);

  env::Env& env_;
  const Identity& identity_;
  PeerHandler& handler_;
  FlatMap<NodeId, std::vector<std::string>> raft_out_;
  FlatMap<NodeId, std::vector<std::string>> urgent_out_;
  FlatMap<NodeId, google::protobuf::RepeatedPtrField<v1::ValidEntries>> valid_out_;
  bool raft_queued_ = false;
  bool corked_ = false;
  bool muted_ = false;
  bool holds_raft_ = false;
  Instant transfers_paid_until_;
  LookupMap<uint64_t, PendingCall> calls_;
  uint64_t next_call_;
  uint64_t calls_timed_out_ = 0;
};

}  // namespace graphdb::cluster
