// Program: what runs in a node's slot of the world. The adapter of
// cluster::Node is //sim/world:cluster_program; tests plug in toys.
//
// Invariants:
//   1. It is destroyed at a crash; all it may keep is in its disk and engine.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/cluster/api/node_stats.h"
#include "core/env/env.h"
#include "proto/client.pb.h"
#include "sim/check/raft_safety.h"
#include "sim/scenario/run_options.h"

namespace graphdb::cluster {
class Node;
}

namespace graphdb::v1 {
class TxnPart;
}

namespace graphdb::sim {

// Whose majority a group needs: of the voters and, while they change, of those before.
struct VotersView {
  std::vector<NodeId> voters;
  std::vector<NodeId> outgoing;
};

// What an entry decides: the commit timestamp that a shard's log gives out with it.
struct DecisionView {
  bool one_shard = false;  // proposed by the shard's own leader, which chose the timestamp
  Timestamp commit_ts;     // 0: the entry decides nothing
  // Of the meta group: timestamps through here may be issued; a founding's.
  Timestamp oracle_bound = {};
  Timestamp founded_bound = {};
  // Of a shard: the start of a transaction that ends here, at `commit_ts` or, where
  // that is 0, without effect.
  Timestamp resolves = {};
  // Of a shard: the start of the transaction that this is a commit, a prepare or the
  // decision of, the request that it is for, and what it reads and writes here.
  Timestamp txn = {};
  uint64_t session = 0;
  uint64_t sequence = 0;
  std::shared_ptr<const v1::TxnPart> part = {};
  uint32_t piece = 0;  // as in v1::Prepare
  uint32_t pieces = 0;
  uint32_t version = 0;                   // the cluster version that it switches to; 0: none
  std::optional<NodeId> member = {};      // of the meta group: takes this node in
  bool founds = false;                    // of the meta group
  std::optional<VotersView> voters = {};  // of an entry that changes the config
  absl::string_view command = {};         // a ShardCommand or MetaCommand; valid during the visit
};

// What an observer sees of one replica. Valid during the visit only.
struct ReplicaView {
  ShardId group;
  bool is_leader = false;
  Term term;
  LogIndex first;  // of the entries held; last < first where there are none
  LogIndex last;
  LogIndex commit;
  LogIndex applied;
  uint32_t voters = 0;  // of the config in effect here; 0 while it changes
  ReplicaId replica;
  bool campaigns = false;
  LogIndex durable;       // what it takes as durable
  LogIndex config_epoch;  // of the config in effect
  // Whether those that the argument says so of are a majority of it, in both halves
  // while it changes.
  absl::FunctionRef<bool(absl::FunctionRef<bool(NodeId)>)> quorum;
  // The meta group's leader: the timestamps it has issued, and the rounds of reads
  // that it asked for and got.
  bool issues = false;
  Timestamp issued = {};
  uint64_t last_round = 0;
  uint64_t confirmed_round = 0;
  // Of the requests it has answered: the last round that had begun when the newest came.
  uint64_t released_after = 0;
  // The requests it has answered, and those among them that had a witness instead of a round.
  uint64_t released = 0;
  uint64_t released_witnessed = 0;
  // The entry at an index of [first, last].
  absl::FunctionRef<LogEntryView(LogIndex)> entry;
  absl::FunctionRef<Term(LogIndex)> term_at;  // without the cost of its hash
  absl::FunctionRef<DecisionView(LogIndex)> decision;
  bool knows_leader = true;  // who leads its term
  bool hands_over = false;   // it leads, and is about to hand leadership to another
  ReplicaId vote = {};       // in its term
  Term last_term = {};       // of its last entry, held or compacted
  // Reads asked of its group since it started, how many of them wait for a round of
  // the leader that it is, and the index that those done last were given.
  uint64_t reads_asked = 0;
  uint64_t reads_waiting = 0;
  LogIndex reads_index = {};
  // The reads that it has confirmed by a witness since it started, and the last of them.
  struct Witnessed {
    uint64_t count = 0;
    NodeId node = kNoNode;
    Term term = {};
    LogIndex index = {};
  };
  Witnessed witnessed = {};
  Timestamp newest_read = {};  // of a shard's leader: the newest that it has answered
  // Likewise, the floor that it takes timestamps for commits by, once it has one.
  std::optional<Timestamp> commit_floor = {};
  size_t unanswered = 0;      // requests of nodes that wait here for their answer
  uint32_t generation = 0;    // replicas of the group that this incarnation has deleted
  bool is_voter = false;      // in its own config
  uint64_t voting_nodes = 0;  // one bit for each node that votes in its config, joint or not
};

// What a node reports to its server program, for logins, readiness checks and metrics.
struct ServerView {
  bool ready = false;
  bool has_users = false;
  bool serves_everybody = false;
  cluster::WorkStats work = {};
};

class Program {
 public:
  using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
  using Backlog = std::function<std::optional<size_t>()>;  // as cluster::Backlog

  virtual ~Program() = default;
  virtual absl::Status Start() = 0;
  virtual void HandleClient(v1::ClientRequest request, Reply reply) = 0;
  // For a client that reads the responses at its own pace, and may go away.
  virtual void HandleStream(v1::ClientRequest request, Reply reply, Backlog backlog) {
    HandleClient(std::move(request), std::move(reply));
  }
  virtual void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)> visit) const = 0;
  // Those alone that may look different than at the last call of this.
  virtual void VisitNews(absl::FunctionRef<void(const ReplicaView&)> visit) {
    VisitReplicas(visit);
  }
  // Hands leadership of the group to `to`, where it leads it.
  virtual void HandLeadership(ShardId group, NodeId to) {}
  // Gets ready to be shut down, for `limit` at most.
  virtual void Drain(Duration limit, absl::AnyInvocable<void()> done) { done(); }
  // The engine's key of a group's applied record (rule L5); empty: it has none.
  virtual std::string AppliedRecordKey(ShardId group) const { return ""; }
  // Likewise of its loading record (rule L8).
  virtual std::string LoadingRecordKey(ShardId group) const { return ""; }
  // The store as which it belongs to a cluster; 0: to none.
  virtual StoreId MemberStore() const { return StoreId(); }
  virtual ServerView Server() const { return {}; }
  // For the oracles of derived state; null in a toy.
  virtual cluster::Node* cluster_node() { return nullptr; }
  virtual int64_t WallUnixMilliseconds() const { return 0; }
  // Unset if the node knows no such user.
  virtual std::optional<std::string> PasswordHash(const std::string& user) const {
    return std::nullopt;
  }
  // Whether it serves only in a cluster that a majority has formed (rule I1); toys don't.
  virtual bool FormsCluster() const { return true; }
};

// storage.min_free of every node.
inline constexpr uint64_t kMinFreeBytes = 64u << 20;

struct ProgramOptions {
  NodeId self;
  uint32_t nodes = 3;
  uint32_t shards = 3;
  NodeId founder;
  Mistake mistake = Mistake::kNone;  // in this node's config
  NodeKnobs knobs;
  uint32_t replication_factor = 0;
  uint32_t version = shard::kNewestClusterVersion;  // the newest cluster version it knows
  std::string zone = {};
  bool holds_upgrade = false;
  uint64_t moved_nodes = 0;      // a bit for each node that has other addresses in this config
  std::string last_damage = {};  // as in cluster::ScrubOptions
};

using ProgramFactory =
    std::function<std::unique_ptr<Program>(const ProgramOptions& options, env::Env& env)>;

}  // namespace graphdb::sim
