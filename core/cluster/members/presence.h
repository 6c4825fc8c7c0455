// Presence: what the members tell each other apart from Raft, since cluster version 4: how far
// their logs are (store_check.h), which shards they lead, whether their disks are nearly full, what
// is damaged, their vitals, and whether a scrub has been requested.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/cluster/members/peer_vitals.h"
#include "core/cluster/members/store_check.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/topology/roster.h"

namespace graphdb::cluster {

class Presence {
 public:
  static constexpr Duration kEvery = Duration::Milliseconds(500);
  static constexpr Duration kValidFor = Duration::Milliseconds(1500);
  // How long a member that starts waits for peers that do not answer.
  static constexpr Duration kCheckFor = Duration::Seconds(1);
  // How long a member with new addresses waits for an answer of peers that accept its messages.
  static constexpr Duration kAddressesTakenWithin = Duration::Seconds(10);
  // Lets the last message leave before the process ends.
  static constexpr Duration kLastWords = Duration::Milliseconds(200);

  Presence(const NodeOptions& options, env::Env& env, const Identity& identity, PeerLink& link,
           Roster& roster, const GroupTable& groups);

  // Runs `passed` once no peer has shown that this store is an older copy. Otherwise the node
  // halts.
  void CheckStore(uint64_t recovered_sequence, absl::AnyInvocable<void()> passed);
  // Called once per heartbeat interval.
  void Tick(bool disk_low);
  void OnPresence(NodeId from, StoreId store, const v1::Presence& presence);
  // Sets what this node says about scrubs. Damage is announced at once, even before the start.
  void SetScrub(uint64_t request, const v1::Damage& damage);

  void SetVitals(v1::Vitals vitals) { own_vitals_ = std::move(vitals); }
  const PeerVitals& vitals() const { return vitals_; }
  // Whether the message comes from a copy of a store whose original has run since, or still runs.
  // Call it after OnPresence.
  bool IsOfCopy(NodeId from, const v1::Presence& presence) const {
    return check_.IsOfCopy(from, presence);
  }

  // What the leader of a shard in which this node has no vote has said lately; otherwise kNoNode
  // and null.
  NodeId LeaderOf(ShardId shard) const;
  const std::string* LiveRoleOf(ShardId shard) const;
  bool IsHeard(NodeId node) const;
  bool IsDiskLow(NodeId node) const;
  bool IsAnyDiskLow() const;
  bool HasStoppedAsOutdated(NodeId node) const;
  uint64_t users_revision() const { return users_revision_; }
  // What that store has last said of itself, however long ago.
  const v1::Damage& DamageOf(NodeId node, StoreId store) const;
  // The highest that this node or a peer has named.
  uint64_t scrub_request() const { return scrub_request_; }

 private:
  struct Said {
    Instant at;
    bool disk_low = false;
    bool outdated = false;
    StoreId store;
    v1::Damage damage;
  };
  struct Leader {
    NodeId node;
    Instant at;
    v1::Presence::Led led;
  };

  v1::Presence Compose(NodeId to) const;
  void Send(NodeId to, v1::Presence presence);
  void SendToAll();
  void PassIfAllHaveAnswered();
  void Pass();
  bool AwaitsAnswerAtNewAddresses() const;
  void StopIfUnanswered();
  void StopAsOutdated(NodeId witness);
  const Leader* FindLeader(ShardId shard) const;
  bool IsRecent(Instant at) const { return env_.clock.Monotonic() - at <= kValidFor; }

  const NodeOptions& options_;
  env::Env& env_;
  const Identity& identity_;
  PeerLink& link_;
  Roster& roster_;
  const GroupTable& groups_;
  StoreCheck check_;
  absl::AnyInvocable<void()> passed_;  // set while the check runs
  std::string summary_;                // of what was sent last
  Instant next_;
  bool disk_low_ = false;
  uint64_t users_revision_ = 0;  // the highest that a peer has named
  uint64_t scrub_request_ = 0;
  v1::Damage damage_;
  v1::Vitals own_vitals_;
  PeerVitals vitals_{env_.clock};
  std::optional<Instant> unanswered_since_;
  std::map<NodeId, Said> said_;
  std::map<ShardId, Leader> leaders_;
};

}  // namespace graphdb::cluster
