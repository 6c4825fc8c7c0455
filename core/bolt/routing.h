// The answer to ROUTE, which tells a driver with a neo4j:// URL where to send its statements.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/bolt/packstream.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

inline constexpr int64_t kRoutingSeconds = 30;
// A table that lacks a node expires sooner, so that drivers return to that node.
inline constexpr int64_t kPartialRoutingSeconds = 5;

// Every node accepts reads and writes, so all roles have the same addresses.
struct Routes {
  std::vector<std::string> addresses;  // empty: the driver should ask another node
  int64_t seconds = kRoutingSeconds;
};

// The address of a server that does not tell drivers about the nodes behind it.
struct OwnRoute {
  std::string address;
  bool is_default = false;  // then the address that a driver has connected to is used instead
};

// `asked_address` is the one that the driver has connected to, or empty.
Routes RoutesOf(const v1::ClusterStatus& status, const std::string& asked_address);
Routes RoutesOf(const OwnRoute& own, const std::string& asked_address);
// `database` is empty if the table must not name one.
Packer RoutingTable(const Routes& routes, const std::string& database);

// Whether the driver may be told to use a cached table for a session that names no database. The
// JavaScript driver then removes a failed node from another table than the one that it uses, and
// keeps choosing that node until the table expires. It gets a table without a name instead, which
// it both reuses and corrects. `product` is that of the `bolt_agent` of HELLO.
bool MayGuessDatabase(absl::string_view product);

}  // namespace graphdb::bolt
