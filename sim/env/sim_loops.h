// SimLoops: env::Loops for one incarnation of a node. Each loop has a queue of messages, and now
// and then stands still while the others run. A gateway loop then runs no event at all. For the
// node's loop only the messages wait, because the whole node can be paused.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/env/loops.h"
#include "core/env/random.h"
#include "core/env/workers.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

class SimLoops final : public env::Loops {
 public:
  // `node` has the ports of the node's loop, with workers. They and `scheduler` outlive the object.
  SimLoops(SimScheduler& scheduler, const env::LoopEnv& node, uint32_t gateway_loops,
           Duration stall_max);
  ~SimLoops() override;

  uint32_t gateway_loops() const override { return static_cast<uint32_t>(loops_.size() - 1); }
  env::LoopEnv EnvOf(env::LoopId loop) override;
  void Send(env::LoopId to, const char* kind, env::Scheduler::Callback message) override;

 private:
  class Loop;

  const env::LoopEnv node_;
  std::vector<std::unique_ptr<Loop>> loops_;  // by their numbers
};

}  // namespace graphdb::sim
