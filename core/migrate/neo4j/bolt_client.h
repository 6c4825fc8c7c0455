// BoltClient: the client's side of Bolt 4.4 and 5, as far as reading a database needs it.
//
// Debian has no maintained client for these versions. This one lies in core, so that the simulator
// can break its connections at any byte.
//
// Errors: kUnavailable if a new connection may succeed; kUnauthenticated for a refused login or
// certificate; kPermissionDenied; kNotFound for an unknown database; kInvalidArgument for a
// statement that the server does not know; kFailedPrecondition if it does not speak Bolt;
// kResourceExhausted for a row that is too large for the server's memory or for a message.
// After an error the client is useless.
//
// Calls block. Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"
#include "core/env/byte_stream.h"

namespace graphdb::migrate::neo4j {

struct Endpoint {
  std::string address;  // HOST:PORT
  bool routes = false;  // the server may name another member of its cluster
  std::string user = {};
  std::string password = {};
  std::string database = {};  // empty: the user's home database
};

struct Statement {
  std::string text;
  bolt::Packer parameters = std::move(bolt::Packer().Map(0));
  std::string bookmark = {};  // if set, the server first waits until it has that transaction
};

struct StatementSummary {
  std::vector<std::string> columns;
  std::string bookmark;
};

class BoltClient {
 public:
  // Receives an undecoded RECORD message. Its error ends the statement.
  using OnRecord = absl::FunctionRef<absl::Status(absl::string_view message)>;

  // If the endpoint routes and its database has several servers, this connects to the leader.
  static absl::StatusOr<BoltClient> Open(const env::Connector& connect, const Endpoint& endpoint);

  // Runs the statement in a read-only transaction of its own.
  absl::StatusOr<StatementSummary> Run(const Statement& statement, OnRecord on_record);

  const std::string& product() const { return product_; }  // such as "Neo4j/5.26.30"

 private:
  BoltClient(std::unique_ptr<env::ByteStream> stream, std::string database)
      : stream_(std::move(stream)), database_(std::move(database)) {}

  static absl::StatusOr<BoltClient> LogIn(const env::Connector& connect, const Endpoint& endpoint,
                                          const std::string& address);
  // Returns 10 times the major version plus the minor one.
  absl::StatusOr<int> Negotiate();
  absl::Status Greet(const Endpoint& endpoint, int version);
  // Empty if the database has one server, whose advertised address is often wrong.
  absl::StatusOr<std::string> FindLeader(const Endpoint& endpoint);
  absl::StatusOr<v1::Value> Ask(const bolt::Packer& request);
  // Returns the metadata of the next SUCCESS.
  absl::StatusOr<v1::Value> Receive(OnRecord on_record);

  std::unique_ptr<env::ByteStream> stream_;
  std::string database_;
  std::string product_;
  bolt::Dechunker dechunker_;
  absl::string_view unread_;  // of the stream's last piece
};

}  // namespace graphdb::migrate::neo4j
