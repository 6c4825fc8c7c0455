// InnerHost: the host of an inner transaction. It is that of the statement, except that the
// transaction's memory comes on top of what the statement holds.
#pragma once

#include <utility>

#include "absl/functional/function_ref.h"
#include "core/cypher/api/execution_host.h"

namespace graphdb::cypher {

class InnerHost final : public ExecutionHost {
 public:
  // Both outlive it. `total` takes the bytes of the transaction, and adds all others.
  InnerHost(ExecutionHost& outer, absl::FunctionRef<size_t(size_t)> total)
      : outer_(outer), total_(total) {}

  absl::Status HoldMemory(size_t bytes) override { return outer_.HoldMemory(total_(bytes)); }

  Task<absl::Status> Yield() override { return outer_.Yield(); }
  Task<absl::Status> Sleep(Duration duration) override { return outer_.Sleep(duration); }
  absl::Status Interrupt(uint64_t work) override { return outer_.Interrupt(work); }
  bool WantsYield() override { return outer_.WantsYield(); }
  std::optional<uint64_t> WorkAllowance() override { return outer_.WorkAllowance(); }
  void Notify(Notification notification) override { outer_.Notify(std::move(notification)); }
  int64_t Nanoseconds() override { return outer_.Nanoseconds(); }
  int64_t MillisecondsSinceStart() override { return outer_.MillisecondsSinceStart(); }
  bool RunsTasks() const override { return outer_.RunsTasks(); }
  Task<absl::Status> RunTasks(std::vector<ParallelTask*> tasks) override {
    return outer_.RunTasks(std::move(tasks));
  }
  bool SliceIsOver() override { return outer_.SliceIsOver(); }
  absl::Status InterruptStep(ParallelTask& task) override { return outer_.InterruptStep(task); }
  bool RunsTransactions() const override { return outer_.RunsTransactions(); }
  Task<std::vector<absl::Status>> RunTransactions(std::vector<InnerTransaction> bodies) override {
    return outer_.RunTransactions(std::move(bodies));
  }
  txn::AsyncOr<txn::GraphTransaction*> NewSnapshot() override { return outer_.NewSnapshot(); }

 private:
  ExecutionHost& outer_;
  const absl::FunctionRef<size_t(size_t)> total_;
};

}  // namespace graphdb::cypher
