// Application: the workloads of a run as an activity. Its clients know only their gateways. A
// procedure may do with it what an operator does: stop it, give it other addresses and start it.
//
// A method that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/activity.h"
#include "sim/deployment/deployment.h"
#include "sim/workload/driver.h"

namespace graphdb::sim {

class Application final : public Activity {
 public:
  explicit Application(Deployment& deployment);

  Driver& driver() { return driver_; }
  bool empty() const { return driver_.assignments().empty(); }
  // Creates the workloads' data. `meanwhile` is called while it waits.
  bool CreateData(absl::FunctionRef<void()> meanwhile = [] {});
  // Stops the load and waits for the last answers. Start continues it.
  bool Stop();

  void Start() override { driver_.StartLoad(); }
  bool Finish() override;
  bool Check() override;

 private:
  bool Await(absl::string_view goal, Duration limit, absl::FunctionRef<bool()> condition);
  bool CheckRetryRecords();
  bool CheckTransactions(Side side);
  bool CheckCountsOfMigration();

  Deployment& deployment_;
  const RunOptions& options_;
  Driver driver_;
};

}  // namespace graphdb::sim
