// Attempt: executes a statement in a transaction that its driver provides (drivers.h), on the
// shards or on an image of the graph. It commits nothing.
//
// Invariant: once a row has been sent, the statement is not executed again.
//
// Its tasks start and end on the deterministic thread, and move to workers in between.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/cluster/read_cache/image_choice.h"
#include "core/cluster/statement/deferred_reads.h"
#include "core/cluster/statement/statement_host.h"

namespace graphdb::cluster::statement {

class Attempt {
 public:
  // For a statement about the server or its schema. They are used on the loop.
  struct Commands {
    std::unique_ptr<cypher::SchemaCommands> schema;
    std::unique_ptr<cypher::TransactionCommands> transactions;
    cypher::ServerInfo server;
  };
  // For a statement that may read an image instead of the shards.
  struct Images {
    read_cache::ImageClient& cache;
    read_cache::PlanForImage plan_for_image;
    DeferredReads* deferred = nullptr;  // required if the transaction validates its reads
  };
  // What the attempt may use and do beyond reading and writing the shards.
  struct Means {
    std::unique_ptr<Commands> commands;
    std::optional<Images> images;
    bool waits_for_memory = false;  // it begins again if others have crowded it out (rule W4)
    bool stores_result = false;     // Run returns the whole answer if the transaction has writes
  };

  Attempt(StatementHost& host, Means means);

  // It may be called again after a conflict. The rows are in the host's results.
  txn::AsyncOr<std::string> Run(txn::GraphTransaction& transaction);
  // Sends the remaining rows, or those of the earlier request that has committed instead. Returns
  // the last response.
  txn::AsyncOr<v1::ClientResponse> Answer(txn::RunOutcome outcome);

 private:
  txn::AsyncOr<std::string> ExecuteWithMemory(txn::GraphTransaction& transaction);
  bool MayReadImage(const Images& images, const txn::GraphTransaction& transaction) const;
  bool MayRepeatOnShards(const txn::GraphTransaction& transaction) const;
  // These two may end on a worker. `choice` is null if the statement cannot use an image, and
  // `visits` is null unless the reads of an image have to be validated.
  txn::AsyncOr<std::string> ChooseAndExecute(txn::GraphTransaction& transaction);
  txn::AsyncOr<std::string> Execute(txn::GraphTransaction& transaction,
                                    read_cache::ImageChoice* choice, cypher::Visits* visits);
  // Makes sure that a commit with writes validates what was read of the image (rule R3).
  Task<absl::Status> ValidateLater(txn::GraphTransaction& transaction, cypher::Visits visits);

  StatementHost& host_;
  Statement& statement_;
  const cypher::Plan& plan_;
  const Means means_;
  absl::Status last_error_;
};

}  // namespace graphdb::cluster::statement
