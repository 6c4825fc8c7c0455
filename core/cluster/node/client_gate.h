// ClientGate: decides whether this node can take a client's request now, and passes it to Admin or,
// by way of live::ClientEntry, to the gateway.
//
// Invariants:
//   1. A request of a principal that is not trusted is checked against a list of users that is not
//      known to be out of date (rule A3).
//   2. No query or batch runs before the cluster is formed (rule I1).
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/cluster/admin/admin.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/control/context.h"
#include "core/cluster/live/client_entry.h"
#include "core/cluster/loops/gateways.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/node/bootstrap.h"
#include "core/cluster/node/drain.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/topology/roster.h"

namespace graphdb::cluster {

class ClientGate {
 public:
  // Each outlives the gate.
  struct Parts {
    const Roster& roster;
    const GroupTable& groups;
    Bootstrap& bootstrap;
    const Presence& presence;
    Gateways& gateways;
    Admin& admin;
    const Drainer& drainer;
  };

  explicit ClientGate(const Parts& parts);

  void Handle(v1::ClientRequest request, Reply reply, Backlog backlog, const Principal& principal);

  // Only trusted principals pass until this node has applied that revision of the list of users.
  void ExpectUsers(uint64_t revision);
  // False while this node knows that its list of users is out of date.
  bool KnowsUsers() const;
  // For the gateway loops, which admit requests themselves while Handle has nothing to decide.
  Gateways::Admission Admission() const;
  // Checks rule W5 between two events.
  void CheckLoops() const;
  const live::ClientEntry& clients() const { return clients_; }
  // Reads of the past that have had no response. The gateway may not know of them yet.
  size_t past_reads() const { return past_reads_; }

 private:
  v1::ClientResponse Forming() const;
  // Whether the node has not yet come as far as the command requires.
  bool NeedsMore(const v1::AdminRequest& request, bool forming) const;

  const control::Context& context_;
  const Roster& roster_;
  const GroupTable& groups_;
  Bootstrap& bootstrap_;
  const Presence& presence_;
  Gateways& gateways_;
  Admin& admin_;
  const Drainer& drainer_;
  live::ClientEntry clients_;
  uint64_t users_expected_ = 0;
  size_t past_reads_ = 0;
};

}  // namespace graphdb::cluster
