// Loops: the event loops of a node (docs/adr/0127-gateway-loops.md). The *node's loop* runs the
// replicas and everything that exists once in a node. Each *gateway loop* runs the statements of
// some clients. A loop is a thread in production, and a queue with its own stalls in the simulator.
//
// Contract:
//   1. The events of one loop run one at a time. Those of different loops may run at the same time,
//      so an object that can change belongs to one loop. LoopRef reaches that of another.
//   2. The messages to a loop run in the order of the calls of Send, whoever has made them. A
//      client's request counts as a message that is sent when the request arrives.
//   3. A message sees everything that its sender wrote before Send.
//   4. All loops end with the node. Messages that have not run are then destroyed.
//
// Faults an implementation may show: any delay of a message; a loop that stands still while the
// others run.
#pragma once

#include <cstdint>

#include "core/base/strong_id.h"
#include "core/env/clock.h"
#include "core/env/event_log.h"
#include "core/env/random.h"
#include "core/env/scheduler.h"

namespace graphdb::env {

class CsvFiles;
class Workers;

// The gateway loops are numbered from 1.
using LoopId = StrongId<struct LoopIdTag, uint32_t>;
inline constexpr LoopId kNodeLoop{0};
inline constexpr uint32_t kGatewayLoopsMax = 64;

// The ports that every loop has. For their contracts, that loop is the deterministic thread.
struct LoopEnv {
  Clock& clock;
  Scheduler& scheduler;
  RandomSource& random;
  EventLog& log;
  Workers* workers = nullptr;  // as in Env. Only the node's loop sets priorities
  CsvFiles* csv_files = nullptr;
};

class Loops {
 public:
  virtual ~Loops() = default;
  // From 1 to kGatewayLoopsMax.
  virtual uint32_t gateway_loops() const = 0;
  // Of a gateway loop. It is called before that loop runs.
  virtual LoopEnv EnvOf(LoopId loop) = 0;
  // May be called on any loop. `kind` is as for Scheduler.
  virtual void Send(LoopId to, const char* kind, Scheduler::Callback message) = 0;
};

}  // namespace graphdb::env
