// What a statement may ask of the database apart from its graph. core/cluster implements both
// interfaces for each statement.
//
// Errors: a SchemaError (error.h) for a request that does not fit the schema or the data,
// kResourceExhausted for a named limit, kUnavailable (no effect) and kUnknown (may have an effect).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cypher/value/datum.h"
#include "core/env/time.h"
#include "core/graph/schema.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

// Of the unique keys of a constraint.
enum class KeyState : uint8_t { kOnline, kPopulating, kUnavailable };

struct IndexInfo {
  graph::IndexDefinition definition;
  uint64_t id = 0;
  bool online = false;
  double populated_percent = 0;
  KeyState keys = KeyState::kOnline;
};

class SchemaCommands {
 public:
  virtual ~SchemaCommands() = default;
  // A statement that makes several changes names each one before it, so that a retry of the
  // statement recognizes those that have been made.
  virtual void NameNextChange(absl::string_view name) {}
  // A definition without label and properties stands for a lookup index.
  // Returns when the index is usable; false if `if_not_exists` applied. An empty name is generated.
  virtual txn::AsyncOr<bool> Create(graph::IndexDefinition definition, bool if_not_exists) = 0;
  // Returns false if `if_exists` applied.
  virtual txn::AsyncOr<bool> Drop(std::string name, bool constraint, bool if_exists) = 0;
  // Sorted by name, with the lookup indexes.
  virtual txn::AsyncOr<std::vector<IndexInfo>> List() = 0;
  // Returns when that index is online, or without a name all of them. Fails with a ProcedureError
  // if it does not exist, if its creation fails, or after `timeout`.
  virtual Task<absl::Status> Await(std::optional<std::string> name, Duration timeout) = 0;
};

struct StatementInfo {
  std::string id;  // unique in the cluster
  std::string node;
  std::string text;
  std::string status;
  int64_t started_unix_ms = 0;
  uint64_t elapsed_ms = 0;
  uint64_t memory_bytes = 0;
  uint64_t conflicts = 0;
  std::string waiting_for = {};  // empty unless another transaction blocks it
  std::string user = {};         // empty if the database has no users
  std::string progress = {};     // empty unless it runs in batches
  DatumMap metadata = {};
};

struct Termination {
  std::string message;    // a sentence that says what happened
  std::string user = {};  // as in StatementInfo
};

class TransactionCommands {
 public:
  virtual ~TransactionCommands() = default;
  // The statements that are running on any node that answers.
  virtual txn::AsyncOr<std::vector<StatementInfo>> List() = 0;
  virtual txn::AsyncOr<Termination> Terminate(std::string id) = 0;
  // Returns the metadata of the statement's own transaction, after replacing it if that is asked.
  virtual txn::AsyncOr<DatumMap> Metadata(std::optional<DatumMap> replacement) = 0;
};

}  // namespace graphdb::cypher
