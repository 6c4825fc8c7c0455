// StatementHost: gives the query engine the threads, the memory and the client of one request.
//
// Invariant: a call of the engine ends with an error soon after the request has been stopped.
//
// Called on the statement's own thread, except where ExecutionHost says otherwise.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/cluster/statement/notifications.h"
#include "core/cluster/statement/result_stream.h"
#include "core/cluster/statement/statement.h"
#include "core/cluster/statement/statement_inputs.h"
#include "core/cluster/statement/worker_transaction.h"

namespace graphdb::cluster::statement {

class StatementHost : public cypher::ExecutionHost {
 public:
  // A replay or a repetition has the inputs of an earlier request than `statement`.
  StatementHost(Statement& statement, InputsRef inputs);

  Statement& statement() const { return statement_; }
  const InputsRef& inputs() const { return inputs_; }
  ResultStream& results() { return results_; }
  const Notifications& notifications() const { return notifications_; }
  // Whether an execution was ended early, because the client wants no more rows.
  bool discarded() const { return discarded_; }
  // As for Adapt.
  size_t large_read() const;

  // Rows are then sent while the statement runs, but none before there are `held_bytes` of them.
  void Stream(size_t held_bytes) { held_bytes_ = held_bytes; }
  bool streams() const { return held_bytes_.has_value(); }

  // Each execution begins with the same random numbers, and without notifications.
  virtual cypher::ExecuteOptions BeginExecution();
  // On the loop. They enclose the reads of each attempt.
  virtual void BeginReads(Timestamp ts) { client_.BeginReads(ts, &statement_.stopped()); }
  virtual void EndReads(Timestamp ts) { client_.EndReads(ts, &statement_.stopped()); }
  // May be null.
  virtual AfterReads ObserveReads() { return nullptr; }

  Task<absl::Status> Yield() override;
  Task<absl::Status> Sleep(Duration duration) override;
  absl::Status Interrupt(uint64_t work) override;
  absl::Status HoldMemory(size_t bytes) override;
  bool WantsYield() override { return MustSend() || statement_.SliceIsOver(); }
  std::optional<uint64_t> WorkAllowance() override;
  void Notify(cypher::Notification one) override { notifications_.Add(std::move(one)); }
  // A worker may read only the monotonic clock.
  int64_t Nanoseconds() override { return client_.Now().nanoseconds(); }
  int64_t MillisecondsSinceStart() override {
    return (client_.Now() - inputs_->began).milliseconds();
  }
  bool RunsTasks() const override { return statement_.has_workers(); }
  Task<absl::Status> RunTasks(std::vector<cypher::ParallelTask*> tasks) override;
  bool SliceIsOver() override { return statement_.workers()->SliceIsOver(); }
  absl::Status InterruptStep(cypher::ParallelTask& task) override;

 protected:
  StatementHost(Statement& statement, InputsRef inputs, txn::ShardClient& client);
  Random& random_numbers() { return random_; }

 private:
  const Tuning& tuning() const { return statement_.options().tuning; }
  bool MustSend() const;
  absl::Status NoticeDiscard();
  // On a worker whose slice is over, in the middle of an expression. `task` may be null.
  absl::Status GiveWay(cypher::ParallelTask* task);

  Statement& statement_;
  const InputsRef inputs_;
  txn::ShardClient& client_;
  Random random_ = inputs_->start.random;
  ResultStream results_{statement_, tuning()};
  Notifications notifications_;
  WorkerSpillSpace spill_{statement_};
  std::optional<size_t> held_bytes_;
  bool discarded_ = false;
};

}  // namespace graphdb::cluster::statement
