// WorkerArbiter: sets the priorities of the workers from what the gateways of all loops report
// about their heavy statements (rule W3).
//
// It belongs to the node's loop.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "core/cluster/statement/overload_control.h"
#include "core/env/loops.h"
#include "core/env/workers.h"

namespace graphdb::cluster::statement {

class WorkerArbiter {
 public:
  struct Report {
    std::vector<OverloadControl::Heavy> heavy;
    // Sorted. One of these keeps the normal priority when it passes, because it may be short.
    std::vector<env::Workers::Owner> at_gate;
    // Preferred statements that have ended or have been stopped.
    std::vector<std::pair<env::Workers::Owner, TimeLimit>> ended;
  };

  WorkerArbiter(env::Clock& clock, env::Workers* workers) : clock_(clock), workers_(workers) {}

  // Replaces the last report of the loop. Returns the priorities of all loops. Requires workers.
  env::Workers::Priorities Update(env::LoopId loop, Report report);

 private:
  env::Clock& clock_;
  env::Workers* const workers_;
  OverloadControl overload_;
  std::map<env::LoopId, Report> reports_;
  bool is_overloaded_ = false;
};

}  // namespace graphdb::cluster::statement
