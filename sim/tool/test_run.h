// TestRunner: runs the user's command against a new simulated cluster, and gathers what happened.
//
// One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "sim/serve/served_run.h"
#include "sim/tool/test_arguments.h"
#include "sim/trial/invariant_check.h"

namespace graphdb::sim {

struct TestRun {
  bool completed() const { return failure.empty(); }

  std::string failure;  // of the command, such as "exited with status 1"
  bool timed_out = false;
  std::string output;  // its last lines, indented
  double seconds = 0;
  trial::ObservedRun observed;
  std::unique_ptr<trial::StoredHistory> history;  // null if the database has failed
  trial::Findings findings;                       // on the database and the invariants
};

struct TestRunner {
  // Fails if the port or the file `record` cannot be used, or after SIGINT or SIGTERM.
  absl::StatusOr<TestRun> Run(uint64_t seed, TestHooks hooks, const std::string& record = "");

  const TestArguments& arguments;
  std::string snapshot;
  trial::InvariantCheck invariants;
  uint32_t timeout_seconds = 0;
};

}  // namespace graphdb::sim
