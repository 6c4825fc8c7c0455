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
#include "sim/check/client_reports.h"
#include "sim/check/history.h"
#include "sim/client/operation.h"

namespace graphdb::sim {

class SimCsvFiles;

// Who plans, and when.
struct PlanContext {
  uint32_t client = 0;  // of the run
  uint32_t place = 0;   // among the clients of this workload, from 0
  uint64_t number = 0;
  Duration now;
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
