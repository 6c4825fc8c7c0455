// The driver of CALL { } IN TRANSACTIONS and of apoc.periodic.
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cluster/statement/batch_runner.h"
#include "core/cluster/statement/drivers.h"
#include "core/cluster/statement/driving_reads.h"
#include "core/cluster/statement/later_snapshots.h"

namespace graphdb::cluster::statement {
namespace {

class BatchHost final : public StatementHost {
 public:
  BatchHost(Statement& request, const InputsRef& given)
      : StatementHost(request, given, given->services.driving_reads.manager().client()),
        driving_(given->services.driving_reads),
        runner_(request, given->services.transactions, random_numbers(), large_read()) {}

  cypher::ExecuteOptions BeginExecution() override {
    // The batches draw their sessions from the random numbers.
    GRAPHDB_CHECK(!has_begun_) << "a statement that runs in batches was begun again";
    has_begun_ = true;
    cypher::ExecuteOptions options = StatementHost::BeginExecution();
    // The rows are sent as they come, and a refusal would leave the work half done.
    if (streams()) options.limits.result_rows_max = UINT64_MAX;
    return options;
  }
  void BeginReads(Timestamp ts) override {
    StatementHost::BeginReads(ts);
    driving_.Keep(ts);
  }
  void EndReads(Timestamp ts) override {
    snapshots_.Close(driving_.manager(), statement());
    driving_.Forget(ts);
    StatementHost::EndReads(ts);
  }
  AfterReads ObserveReads() override { return CountAsProgress(statement()); }

  bool RunsTransactions() const override { return true; }
  Task<std::vector<absl::Status>> RunTransactions(
      std::vector<cypher::InnerTransaction> batches) override {
    return runner_.Run(std::move(batches));
  }
  txn::AsyncOr<txn::GraphTransaction*> NewSnapshot() override {
    return snapshots_.Open(driving_.manager(), statement(), large_read());
  }

 private:
  DrivingReads& driving_;
  BatchRunner runner_;
  LaterSnapshots snapshots_;
  bool has_begun_ = false;
};

}  // namespace

txn::AsyncOr<v1::ClientResponse> RunBatches(Statement& statement, InputsRef inputs,
                                            Attempt::Means means, txn::RunRequest how) {
  how.read_only = how.once = true;
  how.control = nullptr;  // it is that of the inner transactions
  BatchHost host(statement, inputs);
  if (how.read_at == Timestamp()) host.Stream(/*held_bytes=*/0);
  Attempt attempt(host, std::move(means));
  const txn::TransactionManager::Body body = [&attempt](txn::GraphTransaction& transaction) {
    return attempt.Run(transaction);
  };
  txn::TransactionManager& manager = inputs->services.driving_reads.manager();
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::RunOutcome outcome, co_await manager.Run(std::move(how), body));
  co_return co_await attempt.Answer(std::move(outcome));
}

}  // namespace graphdb::cluster::statement
