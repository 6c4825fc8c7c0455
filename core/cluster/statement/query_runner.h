// QueryRunner: runs one Cypher statement as one transaction, exactly once.
//
// Invariants:
//   1. A statement that writes sends rows only after it has committed. Its whole answer is stored
//      with the commit, so that a retry (rule T7) receives the same.
//   2. A read sends rows while it runs. Once it has sent any, it is not run again.
//      The same holds for a step of an open transaction, except for a replay, which sends nothing
//      (rule T11). CALL { } IN TRANSACTIONS is never run again.
//   3. An error is always in the last response, so a client never takes a part for the whole.
//
// The task starts and ends on the deterministic thread, and moves to workers in between.
#pragma once

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "core/cluster/api/tuning.h"
#include "core/cluster/statement/image_choice.h"
#include "core/cluster/statement/statement.h"
#include "core/cluster/statement/transaction_steps.h"
#include "core/cypher/api/query.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/txn/client/transaction_manager.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

namespace statement {
class DrivingReads;
class MemoryQueue;
}  // namespace statement

struct QueryHooks {
  Random random;  // of rand()
  const Tuning& tuning;
  // Either may be null. Both are called on the deterministic thread.
  std::unique_ptr<cypher::SchemaCommands> schema;
  std::unique_ptr<cypher::TransactionCommands> transactions;
  env::CsvFiles* csv_files = nullptr;
  int64_t unix_ms = 0;  // when the statement began
  // If set, the statement is a step of this transaction and commits nothing.
  statement::TransactionSteps* open = nullptr;
  statement::DrivingReads* driving = nullptr;  // required if the statement runs in batches
  std::unique_ptr<const cypher::ServerInfo> server = nullptr;  // may be null
  // Set if the statement may read an image of the graph instead of the shards.
  statement::ImageCache* images = nullptr;
  statement::PlanForImage plan_for_image = nullptr;
  std::shared_ptr<const graph::Catalog> catalog = nullptr;  // for the statements of procedures
  Instant began = {};                                       // the monotonic time at `unix_ms`
  std::optional<int64_t> transaction_unix_ms = {};          // when `open` began
  statement::MemoryQueue* memory_queue = nullptr;           // null: it does not wait for memory
};

// The plan of the request's text, or why there is none.
using PlanOr = absl::StatusOr<std::shared_ptr<const cypher::Plan>>;

txn::RunRequest RunRequestOf(const v1::ClientRequest& request,
                             const statement::Statement& statement);

// Returns the last response. `manager` and `statement` outlive the task.
Task<v1::ClientResponse> RunQuery(txn::TransactionManager& manager, statement::Statement& statement,
                                  PlanOr plan, v1::ClientRequest request, QueryHooks hooks);

}  // namespace graphdb::cluster
