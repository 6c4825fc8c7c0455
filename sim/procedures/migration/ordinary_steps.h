// The steps of an ordinary run that both kinds of migration take too: the faults of a scenario's
// `at` and `when` lines, and the probe for liveness.
//
// A function that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "proto/client.pb.h"
#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// Plays RunOptions::plan on the cluster.
class ScenarioFaults {
 public:
  explicit ScenarioFaults(Deployment& deployment) : deployment_(deployment) {}

  // Requires that the cluster has formed.
  void Start();
  // Waits until every action that has a time has happened.
  bool AwaitLast();

 private:
  Deployment& deployment_;
  Duration last_at_;
};

// Blocks until the gateway has acknowledged the batch.
using InsistentWrite = absl::FunctionRef<bool(const v1::BatchRequest& batch, uint32_t gateway)>;

// After the faults, every shard of the primary must acknowledge a write through every gateway
// within RunOptions::ack_limit, without any help from the operator.
bool ProbeLiveness(Deployment& deployment, uint32_t gateways, InsistentWrite write);

}  // namespace graphdb::sim
