// Observer: looks at the replicas of the node that ran the last event and feeds
// Raft's oracles: who leads in which term, with which log, what is committed,
// what was applied. Durability, OracleWatch and ReadWatch look along, and Recovery is
// told whom each group needs. AdmissionWatch looks at the node itself.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/flat_map.h"
#include "sim/check/raft_safety.h"
#include "sim/oracles/admission_watch.h"
#include "sim/oracles/collect_watch.h"
#include "sim/oracles/conflict_watch.h"
#include "sim/oracles/durability.h"
#include "sim/oracles/leadership.h"
#include "sim/oracles/oracle_watch.h"
#include "sim/oracles/promotion_watch.h"
#include "sim/oracles/read_watch.h"
#include "sim/oracles/recovery.h"
#include "sim/oracles/timestamp_watch.h"
#include "sim/oracles/txn_watch.h"
#include "sim/oracles/version_watch.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Observer {
 public:
  // `world` outlives it.
  explicit Observer(World& world)
      : world_(world),
        nodes_(world.options().nodes),
        admissions_(world),
        leadership_(world),
        durability_(world),
        oracle_(world.options().nodes),
        transactions_(world.options().knobs),
        recovery_(world),
        versions_(world) {
    world.SetWriteListener([this](NodeId node, ShardId group, LogIndex index,
                                  const env::KvReader& before, const env::KvBatch& batch) {
      collected_.OnWrite(node, group, before, batch);
      transactions_.OnApplied(group, index, batch);
      conflicts_.OnApplied(group, index, before, batch);
    });
  }

  // After each event.
  MaybeViolation Look();
  // At the transactions that are prepared, on whichever nodes hold all that is
  // committed; costs more than an event.
  MaybeViolation LookAtPrepared();
  // Of the nodes that are asked for, which are up.
  using NodeFilter = absl::FunctionRef<bool(NodeId)>;
  // Whether a transaction has work left on one of them.
  bool AnyUnresolved(NodeFilter of) const;
  // Whether a request of a node waits on one of them for its answer.
  bool AnyUnanswered(NodeFilter of) const;
  // Whether no replica holds many more entries than it keeps for slow followers.
  bool LogsAreShort(NodeFilter of) const;
  // Every pair of logs of one group, or of each; costly.
  MaybeViolation CompareLogs(std::optional<ShardId> only = std::nullopt) const;

  // The node no longer belongs to this cluster, so its replicas are not compared with the others.
  void Disown(NodeId node) { nodes_[node.value()].disowned = true; }
  // Permits `cluster recover` to do without this store. The node is disowned until it has another.
  void ExpectRecoveryWithout(NodeId node, StoreId store);

  // Leaders of new terms since the run began.
  uint64_t leaders_seen() const { return leaders_seen_; }
  const RaftSafety& safety() const { return safety_; }
  const TxnWatch& transactions() const { return transactions_; }
  const CollectWatch& collected() const { return collected_; }
  Leadership& leadership() { return leadership_; }
  const VersionWatch& versions() const { return versions_; }
  const Recovery& recovery() const { return recovery_; }
  // Each pattern that a group's replicas were in when one of them began or ceased to
  // lead: who is up and leads, whose term, log and commit is ahead of whose. Hashes.
  const std::set<uint32_t>& constellations() const { return constellations_; }

  // Each of them is up with a replica of each group, and all of a group are in one term
  // with one leader and have applied all that it or any of them knows as committed. No group
  // changes its config, and where all nodes are asked for all of them vote.
  bool Settled(NodeFilter of) const;
  // For the report of a run that hangs, each from "; " on: "node3 is never restarted",
  // "shard=1 committed entry 9 last, at 31.2s, led last by node3 from 20.1s on, term 7",
  // "node2 shard=1 term 7 leads, first 3, last 9, commit 9, applied 9".
  std::string Describe() const;

 private:
  struct Seen {
    Term led_term;  // the newest term it led
    bool leads = false;
    bool campaigns = false;
    bool looked = false;
    LogIndex commit;
    LogIndex applied;
    LogIndex durable;
    Timestamp issued;
    uint64_t last_round = 0;
    Term term;
    ReplicaId vote;
    ReadWatch::Replica reads;
    uint32_t generation = 0;
  };
  struct Node {
    uint64_t incarnation = 0;
    FlatMap<ShardId, Seen> groups;
    bool disowned = false;
    std::optional<StoreId> lost_store;
  };

  // The newest decision of a shard's log so far.
  struct Decided {
    LogIndex through;  // entries seen
    Timestamp highest;
    Duration at;  // when the newest entry was committed
  };
  // The leader of the newest term that had one.
  struct Led {
    NodeId node;
    Term term;
    Duration since;
  };

  // Who issues timestamps: meta's leader of the newest term that has issued any.
  struct Issuer {
    bool known = false;  // it still does, as far as anybody has seen
    NodeId node;
    uint64_t incarnation = 0;
    Term term;
  };

  // Rule T3: a leader proposes a one-shard commit only above its floor, which
  // counts every transaction resolved here. So it goes into the log with a
  // higher timestamp than all decisions before it.
  MaybeViolation CheckCommitOrder(const ReplicaView& view, LogIndex index);
  // Rule T6: whoever resolves a transaction does as all others do.
  MaybeViolation CheckResolution(ShardId group, LogIndex index, const DecisionView& decision);
  // A vote goes to a candidate whose log is not behind the voter's.
  MaybeViolation CheckVote(NodeId voter, const ReplicaView& view) const;
  bool RunsStill(NodeId node, uint64_t incarnation) const;
  void NoteIssuer(NodeId node, const ReplicaView& view);
  void ForgetIssuer();
  bool IsDisowned(NodeId node);
  void NoticeTakeover(NodeId node, const ReplicaView& view);
  MaybeViolation CompareApplied();
  MaybeViolation LookAtLastEvent();
  MaybeViolation LookAtProposals(NodeId node, const ReplicaView& view);
  MaybeViolation LookAtReplica(NodeId node, const ReplicaView& view, Seen* seen);
  bool HasAllCommitted(NodeId node, const ReplicaView& view) const;
  static bool HasNews(const ReplicaView& view, const Seen& seen) {
    return view.commit > seen.commit || view.is_leader != seen.leads ||
           (view.is_leader && view.term > seen.led_term) || !seen.looked ||
           view.durable != seen.durable || view.applied != seen.applied ||
           view.campaigns != seen.campaigns || view.issued != seen.issued ||
           view.last_round != seen.last_round;
  }
  MaybeViolation LookAt(NodeId node, const ReplicaView& view, Seen* seen);
  std::string DescribeNodes() const;
  std::string DescribeGroups() const;
  MaybeViolation LookAtCommits(NodeId node, const ReplicaView& view, Seen* seen);
  void SayLeader(NodeId node, const ReplicaView& view);
  void RecordRole(NodeId node, const ReplicaView& view);
  void RecordCommit(const ReplicaView& view, LogIndex index, const DecisionView& decision);
  void NoteConstellation(ShardId group);

  World& world_;
  std::vector<Node> nodes_;
  RaftSafety safety_;
  AdmissionWatch admissions_;
  Leadership leadership_;
  Durability durability_;
  OracleWatch oracle_;
  PromotionWatch promotions_;
  ReadWatch reads_;
  TimestampWatch timestamps_;
  TxnWatch transactions_;
  ConflictWatch conflicts_;
  CollectWatch collected_;
  Recovery recovery_;
  VersionWatch versions_;
  FlatMap<ShardId, Decided> decided_;
  FlatMap<ShardId, Led> led_;
  Issuer issuer_;
  // Set once a recovery is expected. It may tear the transactions that had begun by then.
  std::optional<Timestamp> torn_through_;
  std::map<Timestamp, Timestamp> resolved_;  // start -> commit; 0: without effect
  uint64_t prepared_seen_ = 0;               // a hash of where the engines stood at the last look
  uint64_t leaders_seen_ = 0;
  std::set<uint32_t> constellations_;
};

}  // namespace graphdb::sim
