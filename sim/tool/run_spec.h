// RunSpec: what a command line asks to run: a scenario file or a draw of the swarm,
// with its seed and its mutant.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/scenario/scenario.h"
#include "sim/tool/arguments.h"
#include "sim/tool/command_line.h"

namespace graphdb::sim {

struct RunSpec {
  Arguments arguments;
  Scenario scenario;       // where arguments.scenario names one
  bool statements = true;  // the program answers them

  RunOptions OptionsFor(uint64_t seed) const;
  // Where a failure of this seed comes from, for the file made of it: "seed 7 at COMMIT".
  std::string FoundAt(uint64_t seed) const;
  // The scenario is there to show a violation.
  bool ExpectsViolation() const {
    return !arguments.scenario.empty() && scenario.expect == Scenario::Expect::kViolation;
  }
};

// The one way from a command line to a run. Fills in the commit of this program,
// refuses a run of another one (CheckCommit) and reads the scenario file.
// InvalidArgument, with file, line and column.
absl::StatusOr<RunSpec> LoadRunSpec(Arguments arguments, bool statements);
// The same for a `command` that takes one whole run, said as after `graphdb-sim run`.
absl::StatusOr<RunSpec> LoadWholeRun(absl::string_view command, const GivenOptions& args,
                                     bool statements);

}  // namespace graphdb::sim
