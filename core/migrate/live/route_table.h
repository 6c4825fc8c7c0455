// RouteTable: what a write proxy believes about the two sides of a live migration. It learns from
// polls, refusals and broken connections. A wrong belief costs a refusal and nothing more.
//
// Invariants:
//   1. The source is the primary unless the cluster's migration has this source.
//   2. The cluster is the primary only if it says so, or if the source names its migration.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/migrate/live/proxy_types.h"
#include "proto/client.pb.h"

namespace graphdb::migrate {

// One address of a side.
struct ProxyTarget {
  ProxySide side = ProxySide::kSource;
  size_t index = 0;
};

class RouteTable {
 public:
  // `first` selects the address that each side starts with.
  RouteTable(const WriteProxyOptions& options, uint64_t first);

  void Reported(ProxySide side, const v1::MigrationRoute& route);
  void Refused(ProxyTarget target, const v1::Redirect& redirect);
  void Unreachable(ProxyTarget target);
  // Moves on to the side's next address, unless that has happened since `target` was chosen.
  void Avoid(ProxyTarget target);

  ProxySide Primary() const;
  // Whether the latest news of the side is that it serves clients.
  bool Serves(ProxySide side) const;
  bool Reachable(ProxySide side) const { return Of(side).reachable; }
  // The share of reads that should go to the cluster while it is the follower.
  uint32_t ReadPercent() const;
  // Whether the cluster has a migration, and its source is this proxy's source.
  bool ClusterMatches() const;
  const v1::MigrationRoute& route(ProxySide side) const { return Of(side).route; }

  ProxyTarget Current(ProxySide side) const { return {side, Of(side).current}; }
  const std::string& Address(ProxyTarget target) const;
  size_t AddressCount(ProxySide side) const { return Of(side).addresses.size(); }

 private:
  struct Side {
    std::vector<std::string> addresses;
    size_t current = 0;
    bool reachable = false;
    v1::MigrationRoute route;  // as polled, and corrected by later refusals
  };

  Side& Of(ProxySide side) { return side == ProxySide::kSource ? source_ : cluster_; }
  const Side& Of(ProxySide side) const { return side == ProxySide::kSource ? source_ : cluster_; }

  Side source_;
  Side cluster_;
};

// "source" or "cluster".
const char* SideName(ProxySide side);

}  // namespace graphdb::migrate
