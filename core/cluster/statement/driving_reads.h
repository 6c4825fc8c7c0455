// DrivingReads: the snapshots from which the statements of a gateway take the rows of their
// batches. They stay readable for as long as their statements run (rule J1).
//
// On newer snapshots, a statement would see the writes of its own batches, and could visit a row
// twice.
//
// Invariants:
//   1. A young snapshot is kept alive like any transaction. Long before that ends, a reader's hold
//      covers it.
//   2. The gateway has one such hold, for its oldest snapshot. It takes the next one before it
//      releases the last.
//   3. The hold of a gateway that has died ends with its lease.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>

#include "core/cluster/statement/patient_client.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::control {
struct Context;
class Hold;
}  // namespace graphdb::cluster::control

namespace graphdb::cluster::statement {

class DrivingReads {
 public:
  DrivingReads(txn::ShardClient& shards, Random random, txn::TransactionLimits limits);

  // Without a cluster it takes no holds.
  void Attach(const control::Context& cluster) { cluster_ = &cluster; }
  // For transactions that only read.
  txn::TransactionManager& manager() { return manager_; }

  // The versions that `ts` and all later timestamps see are kept between these two calls.
  void Keep(Timestamp ts) { kept_since_.emplace(ts, client_.Now()); }
  void Forget(Timestamp ts);
  // Call it several times a second.
  void Tick();

 private:
  // 0 if no snapshot needs a hold.
  Timestamp Wanted() const;
  void Adjust();
  Task<void> MoveHold(Timestamp to);
  void Release();

  PatientClient client_;
  txn::TransactionManager manager_;
  const control::Context* cluster_ = nullptr;
  std::map<Timestamp, Instant> kept_since_;
  std::shared_ptr<control::Hold> hold_;
  Timestamp held_;  // 0 without a hold
  bool moving_ = false;
};

}  // namespace graphdb::cluster::statement
