// Neo4jServer: serves a Neo4jGraph over Bolt, as far as `import --from` reads it. Like Neo4j, it
// has no snapshots: a writer may commit between any two elements.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/env/byte_stream.h"
#include "sim/procedures/drills/neo4j_graph.h"

namespace graphdb::sim {

class Neo4jServer {
 public:
  enum class WrongAnswer : uint8_t {
    kNone,
    kNoBookmark,
    kEarlyRecord,
    kIgnored,
    kUnknown,
    kWrongRange,
  };

  // The odds are "one in so many", and 0 means never.
  struct Conditions {
    uint64_t write_odds = 0;    // for each row and statement
    uint64_t swap_odds = 0;     // likewise, for a write that moves unique values
    uint64_t failure_odds = 0;  // for each use of a connection, and each statement
    // After so many connections, the address leads to another database, which is empty.
    uint64_t connections_max = UINT64_MAX;
    // Is asked before each read. An error ends the client's program.
    std::function<absl::Status()> on_read = [] { return absl::OkStatus(); };
    // Unless the code is empty, a statement other than db.info() fails with it.
    std::function<std::string()> failure_code = [] { return ""; };
    WrongAnswer wrong_answer = WrongAnswer::kNone;
    std::string handshake = {};  // if set, it replaces the server's version
    std::string database = {};   // that requests must name
    bool needs_login = true;
    bool has_leader = false;  // at another address
    bool has_utc_patch = true;
    bool has_store_id = true;
    bool has_foreign_index = false;
  };

  static constexpr char kPassword[] = "secret";
  static constexpr char kForeignIndex[] = "foreign";  // of a type that GraphDB lacks

  explicit Neo4jServer(Random& rng);

  Neo4jGraph& graph() { return graph_; }
  Conditions& conditions() { return conditions_; }
  // The server outlives its connections.
  env::Connector connector();
  const std::string& last_address() const { return last_address_; }
  // Of the last statement other than db.info().
  const std::string& last_bookmark() const { return last_bookmark_; }

 private:
  class Connection;

  Random& rng_;
  Neo4jGraph graph_;
  const Neo4jGraph other_graph_;
  const int bolt_version_;  // 10 times the major version plus the minor one
  Conditions conditions_;
  std::string last_address_;
  std::string last_bookmark_;
};

}  // namespace graphdb::sim
