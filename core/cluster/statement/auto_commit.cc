// The driver of a statement that is a transaction of its own.
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/statement/drivers.h"

namespace graphdb::cluster::statement {

txn::AsyncOr<v1::ClientResponse> RunAutoCommit(Statement& statement, InputsRef inputs,
                                               Attempt::Means means, txn::RunRequest how) {
  txn::TransactionManager& manager = inputs->services.transactions;
  StatementHost host(statement, std::move(inputs));
  // If a shifted read fails, the primary answers it instead; so it must not have sent anything.
  if (how.read_only && how.read_at == Timestamp()) host.Stream(/*held_bytes=*/0);
  means.stores_result = true;
  Attempt attempt(host, std::move(means));
  const txn::TransactionManager::Body body = [&attempt](txn::GraphTransaction& transaction) {
    return attempt.Run(transaction);
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::RunOutcome outcome, co_await manager.Run(std::move(how), body));
  co_return co_await attempt.Answer(std::move(outcome));
}

}  // namespace graphdb::cluster::statement
