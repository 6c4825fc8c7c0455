#include "core/bolt/routing.h"

#include "absl/strings/match.h"
#include "core/bolt/responses.h"

namespace graphdb::bolt {
namespace {

// A driver asks only the nodes of its table for the next one. A node that is cut off from the
// majority must therefore not hand out a table, or the driver would stay with it.
bool IsCutOff(const v1::ClusterStatus& status) {
  int reachable = 0;
  for (const v1::NodeStatus& node : status.nodes()) {
    if (node.meta_leader()) return false;
    if (node.health() != v1::UNREACHABLE) ++reachable;
  }
  return 2 * reachable <= status.nodes_size();
}

}  // namespace

Routes RoutesOf(const v1::ClusterStatus& status, const std::string& asked_address) {
  const v1::MigrationRoute& route = status.migration();
  if (route.role() == v1::MigrationRoute::FOLLOWER && route.other_side_bolt_size() > 0) {
    return {{route.other_side_bolt().begin(), route.other_side_bolt().end()}};
  }
  if (IsCutOff(status)) return {};
  Routes routes;
  for (const v1::NodeStatus& node : status.nodes()) {
    if (node.health() != v1::HEALTHY && node.health() != v1::DEGRADED) {
      routes.seconds = kPartialRoutingSeconds;
    } else if (!node.bolt_address().empty()) {
      routes.addresses.push_back(node.bolt_address());
    }
  }
  if (status.nodes_size() == 1 && !routes.addresses.empty() && !asked_address.empty()) {
    routes.addresses = {asked_address};
  }
  return routes;
}

Routes RoutesOf(const OwnRoute& own, const std::string& asked_address) {
  return {{own.is_default && !asked_address.empty() ? asked_address : own.address}};
}

Packer RoutingTable(const Routes& routes, const std::string& database) {
  Packer out = Success(1);
  out.String("rt").Map(database.empty() ? 2 : 3).String("ttl").Integer(routes.seconds);
  if (!database.empty()) out.String("db").String(database);
  out.String("servers").List(3);
  for (const char* role : {"ROUTE", "READ", "WRITE"}) {
    out.Map(2).String("role").String(role).String("addresses").Strings(routes.addresses);
  }
  return out;
}

bool MayGuessDatabase(absl::string_view product) {
  return !absl::StartsWith(product, "neo4j-javascript/");
}

}  // namespace graphdb::bolt
