#include "core/migrate/live/route_table.h"

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::migrate {

const char* SideName(ProxySide side) { return side == ProxySide::kSource ? "source" : "cluster"; }

RouteTable::RouteTable(const WriteProxyOptions& options, uint64_t first) {
  GRAPHDB_CHECK(!options.primary.empty() && !options.shadow.empty())
      << "a proxy needs an address of each side";
  source_.addresses = options.primary;
  source_.current = first % options.primary.size();
  cluster_.addresses = options.shadow;
  cluster_.current = first % options.shadow.size();
}

void RouteTable::Reported(ProxySide side, const v1::MigrationRoute& route) {
  Side& known = Of(side);
  known.reachable = true;
  // A finalized cluster stops reporting its migration when it becomes the source of another.
  if (side == ProxySide::kCluster && known.route.phase() == v1::MIGRATION_FINALIZED &&
      known.route.cluster_id() == route.cluster_id()) {
    known.route.set_role(route.role());
    return;
  }
  // A node that is starting does not know its id yet.
  if (route.cluster_id().empty() && !known.route.cluster_id().empty()) {
    Unreachable(Current(side));
    return;
  }
  // After a cutover, a database without the migration has taken the source's place: it was started
  // on an empty folder or an old copy.
  if (side == ProxySide::kSource && route.migration_id().empty() && ClusterMatches() &&
      cluster_.route.cluster_is_primary() && !known.route.cluster_id().empty()) {
    Unreachable(Current(side));
    return;
  }
  known.route = route;
}

void RouteTable::Refused(ProxyTarget target, const v1::Redirect& redirect) {
  v1::MigrationRoute& route = Of(target.side).route;
  const bool moved = redirect.kind() == v1::Redirect::MOVED;
  route.set_role(moved ? v1::MigrationRoute::FOLLOWER : v1::MigrationRoute::PAUSED);
  if (target.side == ProxySide::kSource) {
    route.set_migration_id(redirect.migration_id());
    return;
  }
  if (!moved || route.phase() == v1::MIGRATION_FINALIZED) {
    if (moved) Avoid(target);
    return;
  }
  // Each side may name the other for a moment. The later word counts.
  route.set_cluster_is_primary(false);
  if (source_.route.role() == v1::MigrationRoute::FOLLOWER) {
    source_.route.set_role(v1::MigrationRoute::PAUSED);
  }
  Avoid(target);  // the node may be cut off from its cluster
}

void RouteTable::Unreachable(ProxyTarget target) {
  Side& side = Of(target.side);
  if (side.current == target.index) side.reachable = false;
  Avoid(target);
}

void RouteTable::Avoid(ProxyTarget target) {
  Side& side = Of(target.side);
  if (side.current == target.index) side.current = (side.current + 1) % side.addresses.size();
}

bool RouteTable::ClusterMatches() const {
  const v1::MigrationRoute& route = cluster_.route;
  if (route.migration_id().empty() || route.source_cluster().empty()) return false;
  // The source may be gone for good, so a proxy that has never seen it must trust the cluster.
  if (source_.route.cluster_id().empty()) return route.cluster_is_primary();
  return route.source_cluster() == source_.route.cluster_id() ||
         GRAPHDB_MUTANT("rule-M4.proxy-checks-source");
}

ProxySide RouteTable::Primary() const {
  if (!ClusterMatches()) return ProxySide::kSource;
  // The source cannot rightly serve in these cases, whatever it says.
  const bool forgot = cluster_.route.cluster_is_primary() && source_.route.migration_id().empty();
  const bool outdated = cluster_.route.phase() == v1::MIGRATION_FINALIZED &&
                        source_.route.role() == v1::MigrationRoute::PRIMARY;
  if (forgot || outdated) return ProxySide::kCluster;
  if (Serves(ProxySide::kSource)) return ProxySide::kSource;
  if (source_.route.migration_id() == cluster_.route.migration_id()) {
    if (source_.route.role() == v1::MigrationRoute::FOLLOWER) return ProxySide::kCluster;
    // The source has left this migration, and cannot enter it again.
    if (source_.route.role() == v1::MigrationRoute::NONE) return ProxySide::kSource;
  }
  return cluster_.route.cluster_is_primary() ? ProxySide::kCluster : ProxySide::kSource;
}

bool RouteTable::Serves(ProxySide side) const {
  const Side& known = Of(side);
  return known.reachable && (known.route.role() == v1::MigrationRoute::PRIMARY ||
                             known.route.role() == v1::MigrationRoute::NONE);
}

uint32_t RouteTable::ReadPercent() const {
  const v1::MigrationRoute& route = cluster_.route;
  if (route.read_percent() == 0 || route.phase() != v1::MIGRATION_STREAMING) return 0;
  const bool follows = ClusterMatches() && Primary() == ProxySide::kSource;
  return follows && cluster_.reachable ? route.read_percent() : 0;
}

const std::string& RouteTable::Address(ProxyTarget target) const {
  return Of(target.side).addresses[target.index];
}

}  // namespace graphdb::migrate
