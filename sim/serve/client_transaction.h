// ClientTransaction: what an application has sent in one transaction, and how that ended.
//
// Plain values; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "sim/serve/fault_deck.h"

namespace graphdb::sim {

struct ClientStatement {
  // kUnseen is that of a statement on the server or the simulator, and of an invalid one.
  enum class Effect : uint8_t { kReads, kWrites, kWritesInBatches, kChangesSchema, kUnseen };

  bool writes() const { return effect == Effect::kWrites || effect == Effect::kWritesInBatches; }

  v1::QueryRequest query;
  Effect effect = Effect::kReads;
  // Only under `graphdb-sim test`: the columns and rows of its answer. Unset if they are too large.
  std::optional<v1::QueryRows> answer = {};
};

struct ClientTransaction {
  // kNone: it is open, or has been rolled back. kTransient: it failed, but may succeed if repeated.
  enum class End : uint8_t { kNone, kCommitted, kTransient, kRefused };

  bool Has(ClientStatement::Effect effect) const;
  bool writes() const;
  // Lines for the statements and their parameters.
  std::vector<std::string> Describe() const;

  uint64_t connection = 0;
  std::string agent;  // as in BoltConnection
  bool auto_commit = false;
  bool paused = false;  // the faults were paused when it asked to commit
  std::vector<ClientStatement> statements;
  End end = End::kNone;
  int64_t unix_ms = 0;  // of its end
  Timestamp ts;         // of its commit or, if it has written nothing, of what it has read
  std::string error;
  std::optional<CommitFault> fault;
  bool fault_was_requested = false;
  size_t first_later = 0;  // the place in the log of the first transaction after the fault
};

// In the order of their first statements.
using TransactionLog = std::vector<std::shared_ptr<const ClientTransaction>>;

inline constexpr size_t kTitleBytes = 90;
// A user's text, shortened and without line breaks or control characters.
std::string OneLine(absl::string_view text, size_t bytes_max = 1200);
std::string ParametersText(const v1::QueryRequest& query);

}  // namespace graphdb::sim
