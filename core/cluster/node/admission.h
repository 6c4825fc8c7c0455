// Admission: the meta leader's side of rule I1. Greets every configured peer
// from time to time, admits those that belong to no cluster, and records them
// as members; says by name why a node is refused.
//
// Invariants:
//   1. Before cluster version 4, a node is recorded as a member only after it said
//      that it belongs to this cluster. Since then, members/steward.h records it first.
//   2. A known member that comes back with another store (a wiped disk) is not
//      taken in again by itself: it is told to stop until `node replace`.
//   3. A member of another cluster is told to stop by one that has a majority of
//      the configured peers. A cluster that has not reached a majority of the configured peers ends
//      itself when it meets another cluster among them: it never took a write.
//   4. A node whose program is too old for the cluster's version is told to stop, member
//      or not.
//   5. A second node with `bootstrap: true` is told to stop. On a node that
//      belongs to this cluster the key means nothing.
//   6. An empty cluster that has not reached a majority gives way to a node that holds a restored
//      snapshot. A cluster founded from a snapshot gives way only to one that has a majority.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/identity.h"
#include "core/cluster/peer/peer_link.h"
#include "core/env/env.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class AdmissionHost {
 public:
  virtual ~AdmissionHost() = default;
  virtual bool LeadsMeta() const = 0;
  virtual bool HasMajorityOfPeers() const = 0;
  virtual std::optional<StoreId> MemberStore(NodeId node) const = 0;
  virtual void ProposeMember(NodeId node, StoreId store) = 0;
  virtual uint32_t ClusterVersion() const = 0;
  virtual const v1::MetaStateView& Meta() const = 0;
  // Requires a topology.
  virtual void Admit(NodeId node, StoreId store) = 0;
};

class Admission {
 public:
  static constexpr Duration kGreetEvery = Duration::Milliseconds(500);
  // Once all are members: a wiped disk is noticed by it, nothing is waited for.
  static constexpr Duration kGreetMembersEvery = Duration::Seconds(2);

  Admission(const NodeOptions& options, env::Env& env, PeerLink& link, const Identity& identity,
            AdmissionHost& host);

  void Start();
  // It also does so regularly while it leads the meta group.
  void GreetPeers();
  // `newest`: the cluster version that its program knows.
  void OnHelloReply(NodeId from, const v1::Identity& theirs, uint32_t newest);

 private:
  void Greet();
  // Whether the node lacks the cluster key and may be given it.
  bool MayJoin(NodeId from, const v1::Identity& theirs, uint32_t newest) const;
  // Empty: nothing speaks against taking it in.
  std::string Objection(NodeId from, const v1::Identity& theirs) const;
  void OnRestoredPeer(NodeId from, const v1::Identity& theirs);
  // Whether this cluster has neither restored data nor, so far, the majority to accept a write.
  bool IsEmptyAndForming() const;
  bool HasOtherStore(NodeId from, const v1::Identity& theirs) const;
  // `version`: the cluster's, where that is why.
  void Refuse(NodeId from, const v1::Identity& theirs, absl::string_view why, uint32_t version = 0);

  const NodeOptions& options_;
  env::Env& env_;
  PeerLink& link_;
  const Identity& identity_;
  AdmissionHost& host_;
  std::string OthersWithBootstrap() const;

  Instant greet_members_at_;
  std::set<NodeId> with_bootstrap_;        // members that say they have it
  std::map<NodeId, std::string> refused_;  // last reason said, to say it once
};

}  // namespace graphdb::cluster
