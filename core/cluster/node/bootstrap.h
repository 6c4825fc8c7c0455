// Bootstrap: how a node comes to belong to a cluster (rule I1). A node with
// `bootstrap: true` asks the peers it can reach and founds a cluster if none of
// them belongs to one; every other node waits to be admitted by a meta leader.
//
// Place: runs from the node's start until its identity says kMember, and goes
// on answering Hello after that. The meta leader's side is admission.h.
//
// Invariants:
//   1. A node founds only while it belongs to no cluster, and only after it has
//      asked every configured peer and waited for kAskPeersFor. Until a majority has answered, it
//      also waits for the peers to which it is connected.
//   2. The identity is durable before anything is done in its name.
//   3. It belongs to nothing new before Start, however early it is admitted.
//   4. A disagreement (peers, num_shards, two founders, two clusters) ends in a
//      typed refusal that names the nodes, the key and both values; a node that
//      belongs nowhere stops over it, a member goes on unless its cluster knows
//      another store under its name.
//   5. It belongs to a cluster as the store that was admitted: what was meant for a
//      disk that is lost admits no other one.
//   6. A node that holds a restored snapshot is never admitted, and it does not stop for a
//      second founder that has no data: that one stops.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/cluster/api/client_call.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/identity.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/peer/peer_survey.h"
#include "core/env/env.h"

namespace graphdb::cluster {

class BootstrapHost {
 public:
  virtual ~BootstrapHost() = default;
  // The identity says kFounding and is durable: write the first state, then
  // call Bootstrap::Founded.
  virtual void WriteFirstState() = 0;
  // The identity says kMember and is durable.
  virtual void BecameMember() = 0;
  // The identity has received its record, and is about to be saved.
  virtual void AdoptRecord() {}
};

// "node1=10.0.1.10:7000,node2=..." in the order of the config.
std::string PeersText(const NodeOptions& options);

// OK, or how `theirs` disagrees with `ours` about what a cluster must agree on.
absl::Status CheckAgreement(const Identity& ours, const v1::Identity& theirs);

v1::Identity ToProto(const Identity& identity, bool bootstrap);

// Whether a snapshot was restored into the engine.
bool HoldsRestoredData(const NodeOptions& options, const env::KvReader& engine);
// Whether that snapshot had users.
bool HoldsRestoredUsers(const NodeOptions& options, const env::KvReader& engine);

class Bootstrap {
 public:
  static constexpr Duration kAskPeersFor = Duration::Milliseconds(1000);
  static constexpr Duration kAskEvery = Duration::Milliseconds(200);
  // A node that waits to be admitted asks its peers only to explain the wait.
  static constexpr Duration kSurveyAfter = Duration::Seconds(2);
  static constexpr Duration kSurveyEvery = Duration::Seconds(1);

  // `identity` is the node's; this object is the only one that changes it.
  Bootstrap(const NodeOptions& options, env::Env& env, PeerLink& link, Identity& identity,
            BootstrapHost& host);

  void Start();
  void OnHello(NodeId from, const v1::PeerMessage& message);
  // Set if this process has decided to found a cluster quickly: the newest version that all nodes
  // have said they know, or the first one if a node has not answered.
  std::optional<uint32_t> founding_version() const { return founding_version_; }
  void Founded();  // the first state is durable
  // Wraps `reply` so that a cluster status says why this node belongs to no cluster, and shows
  // the peers that answer Hello as forming.
  Reply AddReasonForWaiting(Reply reply);

 private:
  v1::Identity Introduction();
  void SendHellos();
  bool AwaitsAnAnswer() const;
  void AskPeers();
  void Survey();
  void LogWait();
  void ExplainWait(v1::ClusterStatus* status);
  void StopAsSecondFounder(const v1::Identity& theirs);
  void OnReply(NodeId from, const v1::Identity& theirs, uint32_t newest);
  bool FoundsQuickly() const;
  bool HaveAllAnswered() const { return answered_.size() + 1 == options_.peers.size(); }
  void OnAdmit(NodeId from, const v1::Admit& admit);
  void OnRefuse(const v1::Refuse& refuse);
  void DecideToFound();
  void Save(absl::AnyInvocable<void()> then);
  void Stop(const absl::Status& reason);

  const NodeOptions& options_;
  env::Env& env_;
  PeerLink& link_;
  Identity& identity_;
  BootstrapHost& host_;
  PeerSurvey survey_;
  std::optional<bool> restored_;  // Read at first use, because a Hello can arrive before Start.
  std::string logged_wait_;
  std::map<NodeId, uint32_t> answered_;  // with the newest versions that they know
  std::optional<uint32_t> founding_version_;
  int rounds_ = 0;
  bool cluster_exists_ = false;  // some peer belongs to one: wait to be admitted
  bool saving_ = false;
  bool started_ = false;
};

}  // namespace graphdb::cluster
