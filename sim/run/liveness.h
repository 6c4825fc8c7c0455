// Liveness: when the faults of the rest have stopped, every shard acknowledges a write
// through each gateway that has no fault for ever, within RunOptions::ack_limit.
//
// Each pair of gateway and shard has a client of its own, which asks this gateway alone
// and insists: another gateway's answer does not speak for one that waits for ever.
//
// Not seen: what stands still while faults go on, or for less than the limit.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/client/session.h"
#include "sim/deployment/activity.h"
#include "sim/workload/driver.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Liveness final : public Activity {
 public:
  // The load of `driver` is stopped first.
  Liveness(Deployment& deployment, Driver& driver)
      : deployment_(deployment), world_(deployment.outside()), driver_(driver) {}

  bool Finish() override;

 private:
  struct Silence {
    ShardId shard;
    NodeId gateway;
    std::string asked;  // what became of it so far
  };
  // The pairs without an acknowledgement, but those of gateways that are faulty by now.
  std::vector<Silence> Silences() const;
  void SendProbes();

  struct Probe {
    ShardId shard;
    NodeId gateway;
    std::unique_ptr<Session> session;  // busy until it is acknowledged
  };

  Deployment& deployment_;
  World& world_;
  Driver& driver_;
  std::vector<Probe> probes_;
  SessionCounters counters_;
  Duration slowest_;
};

}  // namespace graphdb::sim
