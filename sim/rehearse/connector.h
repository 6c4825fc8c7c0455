// Connector: the way in which one client of a rehearsal makes an attempt at a transaction. It
// behaves like the C++ client, or like a Neo4j driver.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/env/random.h"
#include "sim/check/history.h"
#include "sim/deployment/gateways.h"

namespace graphdb::sim::rehearse {

struct AttemptResult {
  Outcome outcome = Outcome::kOk;  // kOk without a timestamp: the application has rolled back
  Timestamp ts = {};
  std::string error = {};  // its name for this kind of client
  std::string message = {};
  bool caused_by_statement = false;  // or by the data
  bool may_repeat = false;           // the client would run the transaction again
};

struct Attempt {
  size_t statements = 1;
  bool writes = false;
  bool in_transaction = false;  // otherwise its only statement commits by itself
  Duration timeout = {};
  // Returns the next statement. If it is unset, the transaction is rolled back.
  std::function<std::optional<v1::QueryRequest>()> next = nullptr;
  std::function<void(v1::QueryRows)> on_rows = nullptr;
  // Is told of an error after which the connector asks again by itself.
  std::function<void(const std::string& error)> on_retry = nullptr;
  std::function<void(AttemptResult)> done = nullptr;
};

class Connector {
 public:
  // Under which the database records a commit.
  struct Identity {
    uint64_t session = 0;
    uint64_t sequence = 0;
  };

  virtual ~Connector() = default;
  // One attempt at a time. `done` is called in a later event.
  virtual Identity Start(Gateways gateways, Random random, Attempt attempt) = 0;
  // The pause after so many attempts, which took `spent`. Unset if the client gives up.
  virtual std::optional<Duration> Backoff(uint32_t attempts, Duration spent) = 0;
};

std::unique_ptr<Connector> MakeLibraryConnector(World& world, uint32_t client);
// The connection breaks before the answer to a commit while `loses_commits` returns true.
std::unique_ptr<Connector> MakeBoltConnector(World& world, uint32_t client,
                                             std::function<bool()> loses_commits);

// The position and the excerpt of a Cypher error refer to the statement and not to the file, so
// this leaves them out.
inline std::string CauseOf(const std::string& message) {
  const std::string line = message.substr(0, message.find('\n'));
  const size_t colon = line.find(": ");
  return line.starts_with("line ") && colon != std::string::npos ? line.substr(colon + 2) : line;
}

}  // namespace graphdb::sim::rehearse
