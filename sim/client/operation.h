// One operation of a client, and its outcome.
//
// Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "sim/bolt/transcript.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// A batch of element operations or, where the query has a text, a statement, or,
// where it asks for something, a request of an operator.
struct PlannedOp {
  v1::BatchRequest batch;
  v1::QueryRequest query;
  v1::AdminRequest admin;
  bool write = false;
  uint32_t client = 0;
  uint64_t number = 0;     // of this client, from 0
  uint64_t detail = 0;     // the generator's own
  bool over_bolt = false;  // a driver runs the batch, which only reads and appends to lists
  // The statement is sent as it is, and never as a step of a transaction. It may be a command, so
  // its answer need not have a timestamp.
  bool verbatim = false;
  BoltDialogue dialogue = {};  // if it has messages, a driver sends them in place of the statement
  // Statements that precede `query` in one explicit transaction. The outcome has the rows of all.
  std::vector<v1::QueryRequest> earlier = {};
  // If set, that transaction pauses only before its commit, and is not given up at random.
  std::optional<Duration> pause_before_commit = {};
  // In place of all the above: a begin and requests of its transaction, each sent once, whatever
  // the earlier ones were answered.
  std::vector<v1::ClientRequest> script = {};
};

struct OpOutcome {
  Outcome outcome = Outcome::kInfo;
  v1::ErrorReason reason = v1::REASON_NONE;
  Duration invoked;
  Duration completed;
  v1::BatchResult result;           // kOk, of a batch
  v1::QueryRows rows;               // kOk, of a query
  v1::AdminResponse admin;          // kOk, of an operator's request
  Timestamp commit;                 // kOk
  uint64_t sequence = 0;            // of a write
  std::string protocol_error = {};  // how the server has broken the Bolt protocol

  v1::ErrorInfo error = {};                            // of the last attempt, if it was refused
  v1::StatementKind kind = v1::STATEMENT_UNSPECIFIED;  // kOk, of a query
  BoltTranscript transcript = {};                      // of a dialogue
  std::vector<v1::ClientResponse> answers = {};        // to a script, as far as they arrived
};

}  // namespace graphdb::sim
