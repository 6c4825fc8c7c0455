// The three ways in which a statement gets its transaction. Each returns the last response.
//
// Invariants:
//   1. An auto-commit statement that writes sends rows only after it has committed. Its whole
//      answer is stored with the commit, so that a retry (rule T7) receives the same.
//   2. A read and a step send rows while they run. A replay sends nothing (rule T11).
//   3. A statement that runs in batches is executed once.
//
// The tasks start and end on the deterministic thread. `statement` outlives them.
#pragma once

#include "core/cluster/statement/attempt.h"
#include "core/cluster/statement/transaction_steps.h"

namespace graphdb::cluster::statement {

// In a transaction of its own, and again after a conflict.
txn::AsyncOr<v1::ClientResponse> RunAutoCommit(Statement& statement, InputsRef inputs,
                                               Attempt::Means means, txn::RunRequest how);
// As the running step of an open transaction.
txn::AsyncOr<v1::ClientResponse> RunExplicitStep(Statement& statement, InputsRef inputs,
                                                 Attempt::Means means, TransactionSteps& steps);
// It reads one snapshot, and commits inner transactions.
txn::AsyncOr<v1::ClientResponse> RunBatches(Statement& statement, InputsRef inputs,
                                            Attempt::Means means, txn::RunRequest how);

}  // namespace graphdb::cluster::statement
