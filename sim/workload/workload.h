// Workload: one kind of client work: what it asks for, and what the answers
// prove. A generator makes batches of element operations, keeps the history of
// what came back and has its oracle judge it at the end.
//
// A run calls Setup, then Plan and Done for each operation of each client, then
// NextFinal and FinalDone until NextFinal gives nothing, then Check.
//
// Invariants:
//   1. A planned operation depends on the Random it is given, the client, its
//      number and the answers before it: leaving another client's operation out
//      changes no draw.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/env/random.h"
#include "proto/client.pb.h"
#include "sim/bolt/transcript.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class SimCsvFiles;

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
};

// Who plans, and when.
struct PlanContext {
  uint32_t client = 0;  // of the run
  uint32_t place = 0;   // among the clients of this workload, from 0
  uint64_t number = 0;
  Duration now;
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
};

// What somebody was told that the whole graph holds at a timestamp.
struct GraphCount {
  Timestamp at;
  uint64_t nodes = 0;
  uint64_t edges = 0;

  friend bool operator==(const GraphCount&, const GraphCount&) = default;
};

class Workload {
 public:
  virtual ~Workload() = default;

  virtual const char* name() const = 0;
  // Whether what its clients ask for is always there, and always allowed: to refuse it as
  // wrong is a fault of the server then.
  virtual bool never_wrong() const { return false; }
  // Adds the files that its statements read with LOAD CSV.
  virtual void PutFiles(SimCsvFiles& files) const {}
  // All have to be acknowledged before the load starts.
  virtual std::vector<v1::BatchRequest> Setup() = 0;
  // A client stops at the first operation that its workload does not have.
  virtual bool HasOperation(const PlanContext& context) const { return true; }
  virtual PlannedOp Plan(const PlanContext& context, Random& rng) = 0;
  virtual void Done(const PlannedOp& op, const OpOutcome& outcome) = 0;
  // After Done: a further request of the same operation, which is sent at once.
  virtual std::optional<PlannedOp> FollowUp(const PlannedOp& op) { return std::nullopt; }
  // Reads after the faults, one after another, each until it is answered.
  virtual std::optional<PlannedOp> NextFinal() = 0;
  virtual void FinalDone(uint32_t client, const OpOutcome& outcome) = 0;
  // kUndecided where a search ran out of budget.
  struct Verdict {
    MaybeViolation violation;
    bool undecided = false;
  };
  virtual Verdict Check() = 0;
  // What its clients asked and were told, where that is a history of registers or
  // lists; else nothing.
  virtual const History* history() const { return nullptr; }
  // Held against all that was ever committed.
  virtual std::vector<GraphCount> counts() const { return {}; }
};

}  // namespace graphdb::sim
