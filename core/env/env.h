// Env: the world of one node, as the set of its ports. If core needs a new
// effect it is added to a port here first, and to sim and prod in the same
// change.
//
// The ports outlive the node. Deterministic thread only.
#pragma once

#include "absl/status/status.h"
#include "core/env/clock.h"
#include "core/env/disk.h"
#include "core/env/event_log.h"
#include "core/env/kv_engine.h"
#include "core/env/loops.h"
#include "core/env/network.h"
#include "core/env/random.h"
#include "core/env/remote.h"
#include "core/env/scheduler.h"

namespace graphdb::env {

class CacheFiles;
class ObjectStores;

// Ends this incarnation of the node.
class Process {
 public:
  virtual ~Process() = default;
  // The node can't go on safely (failed fsync, damaged log): nothing it has not
  // sent yet leaves, no callback runs any more. Prod: logs, exits 1. The caller
  // returns at once and does nothing else. A worker may call it, too.
  virtual void Halt(const absl::Status& reason) = 0;
};

struct Env {
  Clock& clock;
  Scheduler& scheduler;
  Network& network;
  Disk& disk;
  KvEngine& kv;
  RandomSource& random;
  EventLog& log;
  Process& process;
  Remote* remote = nullptr;               // null if the process cannot call another database
  Workers* workers = nullptr;             // null: all work runs on the deterministic thread
  CsvFiles* csv_files = nullptr;          // null: LOAD CSV is refused
  ObjectStores* object_stores = nullptr;  // null: backups are refused
  CacheFiles* cache_files = nullptr;      // null: the read cache uses only memory
  Loops* loops = nullptr;                 // null: the node has one event loop

  LoopEnv OfNodeLoop() const { return {clock, scheduler, random, log, workers, csv_files}; }
};

}  // namespace graphdb::env
