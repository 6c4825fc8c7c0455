// ExecutionHost: what an execution asks of the program that runs it.
//
// The defaults describe a host with one thread, no clock and no limits, which commits nothing.
//
// Called on the statement's own thread, except where noted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cypher/value/error.h"
#include "core/env/task.h"
#include "core/env/time.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

// A warning about a statement that succeeds. The fields are those of v1::Notification.
struct Notification {
  std::string code;
  std::string title;
  std::string description;
  uint32_t offset = kNoOffset;  // in the statement's text
};

// For what GraphDB runs, because earlier releases did, although Neo4j fails.
inline Notification RefusedByNeo4j(const std::string& what, uint32_t offset = kNoOffset) {
  return {"RefusedByNeo4j", "Neo4j would refuse this statement", "Neo4j refuses " + what, offset};
}

using InnerBody = std::function<Task<absl::Status>(txn::GraphTransaction&)>;

// One batch of CALL { } IN TRANSACTIONS or of apoc.periodic.
struct InnerTransaction {
  InnerBody body;
  uint64_t rows = 0;  // of the driving read, for reports of progress
};

// A part of a statement's work that may run at the same time as others.
class ParallelTask {
 public:
  virtual ~ParallelTask() = default;
  // Works until ExecutionHost::SliceIsOver, on any thread. Returns true when the task is done.
  virtual bool Step() = 0;
  // Called after each step and while one is interrupted, for one task at a time. An error ends all
  // of the tasks.
  virtual absl::Status AfterStep() = 0;
};

class ExecutionHost {
 public:
  virtual ~ExecutionHost() = default;

  // An error of any of these four ends the statement.
  // Called every Limits::yield_rows rows of work.
  virtual Task<absl::Status> Yield() { co_return absl::OkStatus(); }
  // Waits for a short time, and then does what Yield does.
  virtual Task<absl::Status> Sleep(Duration duration) {
    co_return NotSupported(kNoOffset, "waiting in this context");
  }
  // Called in the middle of expressions, each time that they have done at least
  // Limits::interrupt_work. It may let other jobs run.
  virtual absl::Status Interrupt(uint64_t work) { return absl::OkStatus(); }
  // Receives the bytes that the statement holds or is about to hold.
  virtual absl::Status HoldMemory(size_t bytes) { return absl::OkStatus(); }

  // Asked once per batch whether to call Yield before Limits::yield_rows are reached.
  virtual bool WantsYield() { return false; }
  // How much expression work (CountWork) the current thread may take before Yield has to be called.
  // It is either always or never set.
  virtual std::optional<uint64_t> WorkAllowance() { return std::nullopt; }
  // An operator may send the same one many times.
  virtual void Notify(Notification notification) {}

  // These two are called on any thread. The first is monotonic, and only for reports of time.
  virtual int64_t Nanoseconds() { return 0; }
  virtual int64_t MillisecondsSinceStart() { return 0; }  // since ExecuteOptions::unix_ms

  // The next three are called only if this is true.
  virtual bool RunsTasks() const { return false; }
  // Returns when no step is running any more. Its error is that of AfterStep, or kCancelled if the
  // statement has been stopped.
  virtual Task<absl::Status> RunTasks(std::vector<ParallelTask*> tasks) {
    co_return absl::UnimplementedError("this host runs no tasks");
  }
  // These two are called inside a step. The second takes the place of Interrupt, and may call
  // AfterStep.
  virtual bool SliceIsOver() { return true; }
  virtual absl::Status InterruptStep(ParallelTask& task) { return absl::OkStatus(); }

  // The next two are called only if this is true.
  virtual bool RunsTransactions() const { return false; }
  // Runs each body in a new transaction and commits that. It may repeat a body after a conflict.
  // One body runs at a time, but another may run while it waits for a call of its transaction.
  virtual Task<std::vector<absl::Status>> RunTransactions(std::vector<InnerTransaction> bodies) {
    co_return std::vector(bodies.size(), absl::UnimplementedError("this host commits nothing"));
  }
  // A transaction that reads what those have committed so far. It is valid until Execute ends.
  virtual txn::AsyncOr<txn::GraphTransaction*> NewSnapshot() {
    co_return absl::UnimplementedError("this host commits nothing");
  }
};

}  // namespace graphdb::cypher
