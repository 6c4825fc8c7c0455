// ExecuteBatch: the element operations of one BatchRequest as one transaction,
// exactly once.
//
//   v1::ClientResponse response = co_await ExecuteBatch(manager, request);
//
// Place: core/cluster calls it for ClientRequests whose body is a batch; routing
// and admission are done before. The results are stored with the dedupe record,
// so a retry is told what the first attempt was.
//
// Deterministic thread only. `manager` outlives the task.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "core/env/task.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/client.pb.h"

namespace graphdb::txn {

inline constexpr int kBatchOpsMax = 10'000;  // batch.ops_max

// Whether no operation of it writes.
bool OnlyReads(const v1::BatchRequest& batch);

// The request's `at`, which the node has turned into a timestamp; 0 if it has none.
Timestamp PastOf(const v1::ClientRequest& request);

// `awaited`: whether anybody still waits for the answer; asked before each attempt.
Task<v1::ClientResponse> ExecuteBatch(
    TransactionManager& manager, v1::ClientRequest request,
    std::function<bool()> awaited = [] { return true; },
    std::shared_ptr<RunControl> control = nullptr);

// The same as a step of a transaction that the caller commits. `batch` outlives the task.
Task<v1::ClientResponse> ExecuteBatchStep(GraphTransaction& transaction,
                                          const TransactionLimits& limits,
                                          const v1::BatchRequest& batch);

// The error a client sees for a status of this package.
v1::ErrorInfo ToErrorInfo(const absl::Status& status);
// The last response to a retry that has found kResultNotKept.
v1::ClientResponse ResultNotKeptResponse(Timestamp commit_ts);

}  // namespace graphdb::txn
