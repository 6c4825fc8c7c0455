// Steward: keeps the meta group's record of the members current. It admits a store and hands it the
// cluster key (rule A1), gives an upgraded cluster its topology, and notes keys, zones and new
// addresses. It also carries out the steps of self_repair.h.
//
// Invariants:
//   1. The key is sent only to a store that the meta group has recorded for that node, and only
//      until that store has confirmed it.
//   2. A process gives a store new addresses only if no other process with that store has been
//      heard lately, and none has had a longer log (rule P4).
//
// Deterministic thread only.
#pragma once

#include <map>
#include <set>
#include <string>

#include "core/cluster/members/outage_watch.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/topology/roster.h"
#include "core/cluster/topology/router.h"

namespace graphdb::cluster {

class Steward {
 public:
  Steward(const NodeOptions& options, env::Env& env, PeerLink& link, Router& router,
          const Roster& roster, GroupTable& groups, const OutageWatch& outages)
      : options_(options),
        env_(env),
        link_(link),
        router_(router),
        roster_(roster),
        groups_(groups),
        outages_(outages) {}

  // On any member. Requires a topology.
  void Admit(NodeId node, StoreId store);
  // Tells a retired store to stop.
  void Dismiss(NodeId node, StoreId store);

  // These do nothing unless this node leads the meta group.
  void Tick();
  // `of_copy` is as in Presence::IsOfCopy.
  void OnPresence(NodeId from, StoreId store, const v1::Presence& presence, bool of_copy);

 private:
  static constexpr Duration kDismissEvery = Duration::Milliseconds(250);
  static constexpr Duration kOriginalSilentFor = Duration::Seconds(1);
  static constexpr Duration kReceiverAnswersWithin = Duration::Milliseconds(800);

  Task<void> RecordAndAdmit(NodeId node, StoreId store);
  void ConfirmKey(NodeId node, StoreId store, uint64_t key_epoch);
  void ChangeZone(NodeId node, StoreId store, const std::string& zone);
  void Repair();
  Task<void> OfferIfReceiversAnswer(v1::Topology next);
  void Offer(v1::Topology next);
  void ChangeAddresses(NodeId node, const v1::Member& addresses);

  const NodeOptions& options_;
  env::Env& env_;
  PeerLink& link_;
  Router& router_;
  const Roster& roster_;
  GroupTable& groups_;
  const OutageWatch& outages_;
  std::string last_note_;  // that was logged
  bool asks_receivers_ = false;
  std::set<NodeId> admitting_;
  std::map<NodeId, Instant> dismissed_;
  std::map<NodeId, Instant> heard_unmoved_;  // when a process without new addresses last spoke
};

}  // namespace graphdb::cluster
