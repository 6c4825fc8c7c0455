// ClusterLife: the activity of a run without a migration that forms the cluster, plays the fault
// plan for RunOptions::duration, and in the end requires the replicas to settle and to be equal.
//
// Deterministic thread only.
#pragma once

#include "sim/workload/application.h"

namespace graphdb::sim {

class ClusterLife final : public Activity {
 public:
  // Starts the nodes.
  ClusterLife(Deployment& deployment, Application& application);

  bool SetUp() override;
  void Start() override;
  bool Perform() override;
  bool Check() override;
  void Collect(RunResult* result) override;

 private:
  bool AwaitFirstUpgrade();
  bool NoMistakenMember();
  bool ComesToRest();
  // The lasting faults, or an empty string.
  std::string LeftOut() const;

  Deployment& deployment_;
  Application& application_;
  World& world_ = deployment_.outside();
  Observer& observer_ = deployment_.observer(Side::kCluster);
  const RunOptions& options_ = world_.options();
  uint64_t leader_changes_ = 0;  // during the load
};

}  // namespace graphdb::sim
