// RunQuery: takes one Cypher statement from its request to its last response, through the driver
// for its kind (drivers.h).
//
// Invariant: an error is always in the last response, so a client never takes a part for the whole.
//
// The task starts and ends on the deterministic thread, and moves to workers in between.
#pragma once

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "core/cluster/statement/attempt.h"
#include "core/cluster/statement/transaction_steps.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// A statement that the gateway has admitted.
struct Query {
  v1::ClientRequest request;
  absl::Status planned;
  std::shared_ptr<StatementInputs> inputs;  // still without what the request has
  Attempt::Means means = {};
  // Of a statement about the server or its schema.
  std::optional<Task<std::unique_ptr<Attempt::Commands>>> commands = {};
};

txn::RunRequest RunRequestOf(const v1::ClientRequest& request, const Statement& statement);

// `steps` are those of the request's open transaction, if it has one. They and `statement` outlive
// the task.
Task<v1::ClientResponse> RunQuery(Statement& statement, Query query, TransactionSteps* steps);

}  // namespace graphdb::cluster::statement
