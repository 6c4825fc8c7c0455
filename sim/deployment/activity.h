// Activity: a workload or a procedure. A run calls each method on all of its activities before it
// calls the next method, so any activities can be combined.
//
// Invariants:
//   1. A method that returns false has ended the run. Only those methods may step the deployment.
//
// Deterministic thread only.
#pragma once

namespace graphdb::sim {

struct RunResult;

class Activity {
 public:
  virtual ~Activity() = default;

  // Creates what the activity needs. The nodes have been started.
  virtual bool SetUp() { return true; }
  // Schedules the first events of whatever runs in the background.
  virtual void Start() {}
  // Takes the operator's steps, while the other activities and the planned faults continue.
  virtual bool Perform() { return true; }
  // Completes the work after the planned faults have ended. Workloads come last, so their clients
  // can continue while a procedure finishes.
  virtual bool Finish() { return true; }
  // Judges the outcome, with all replicas settled.
  virtual bool Check() { return true; }
  // Takes the steps that lose acknowledged writes on purpose, and judges them.
  virtual bool Conclude() { return true; }
  // Adds its counters. It may be called at any time.
  virtual void Collect(RunResult* result) {}
};

}  // namespace graphdb::sim
