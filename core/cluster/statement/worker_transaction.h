// Adapters that let a statement on a worker use what belongs to the loop. Each call moves the
// statement to the loop first, and fails if the statement has been stopped.
//
// A statement stays on the loop after a write or a small read, until its next yield: two changes of
// thread would cost more than the call. The sink of Expand runs on the loop while the statement is
// suspended, so only one thread touches the statement at a time.
//
// Called on the statement's own thread.
#pragma once

#include <functional>
#include <memory>

#include "core/cluster/statement/baton.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "core/cypher/api/system_commands.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cluster::statement {

// Called on the loop with the elements that a call has read. If it returns true, the call fails.
using AfterReads = std::function<Task<bool>(size_t elements)>;
// For the reads from which a statement takes the rows of its batches.
AfterReads CountAsProgress(Statement& statement);

// It also charges the transaction's buffers to the statement. After a read that returns at least
// `large_read` elements, the statement continues on a worker.
// The caller holds `baton`, if there is one. Reads pass it on while they wait.
std::unique_ptr<txn::GraphTransaction> Adapt(Statement& statement, txn::GraphTransaction& inner,
                                             size_t large_read, Baton* baton = nullptr,
                                             AfterReads after_reads = nullptr);

// These return null if `inner` is null.
std::unique_ptr<cypher::SchemaCommands> Adapt(Statement& statement, cypher::SchemaCommands* inner);
std::unique_ptr<cypher::TransactionCommands> Adapt(Statement& statement,
                                                   cypher::TransactionCommands* inner);

class WorkerSpillSpace final : public cypher::SpillSpace {
 public:
  explicit WorkerSpillSpace(Statement& statement) : statement_(statement) {}

  txn::AsyncOr<std::unique_ptr<env::Sorter>> NewSorter(size_t memory_bytes) override;
  Task<absl::Status> CheckDisk(uint64_t bytes) override;
  uint64_t SpareMemory() override { return statement_.memory().Spare(); }

 private:
  Statement& statement_;
};

}  // namespace graphdb::cluster::statement
