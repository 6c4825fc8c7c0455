// What must hold on the shards before the existing elements are checked or get their unique keys.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::schema {

bool AllAcceptWrites(const control::ControlReplies& shards);
bool AllVouchFor(const control::ControlReplies& shards, const v1::KeySet& set);

// Returns a timestamp below which no transaction is prepared any more. Those that come later meet
// the schema that the shards had before the call.
Task<absl::StatusOr<Timestamp>> AwaitEarlierTransactions(const control::Context& context);

// Finds the elements that the constraint is about.
txn::ElementSearch SearchOf(const v1::IndexDefinition& constraint);
// A transaction that was prepared without the constraint may commit above the timestamp of a read
// that waits for it. So one read waits for them all, and a scan begins after it (rule X5).
Task<absl::Status> AwaitUncheckedWrites(txn::TransactionManager& manager,
                                        v1::IndexDefinition constraint);

}  // namespace graphdb::cluster::schema
