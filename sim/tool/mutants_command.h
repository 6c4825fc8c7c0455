// graphdb-sim mutants: runs the default swarm profile on every planted bug and
// writes how soon it found each (sim/mutants/results.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/tool/command_line.h"
#include "sim/world/program.h"

namespace graphdb::sim {

struct MutantsArguments {
  uint64_t seeds = 100'000;  // from each base, and no more than its tier allows
  uint32_t shrink_s = 60;    // for each that was found; 0: none
  uint32_t seconds = 0;      // of CPU time for the whole command; 0: no limit
  uint32_t jobs = 0;         // 0: all cores
  std::string only;          // ids that begin so
  std::string table = "sim/mutants/results.md";
  bool forget = false;  // the profile has changed: those of `only` anew
};

// InvalidArgument: names the argument, its value and what was expected.
absl::StatusOr<MutantsArguments> ParseMutantsArguments(const GivenOptions& args);

// Exit status: 0 all were found in time, 1 some were not, 2 usage.
int MutantsMain(const GivenOptions& args, const ProgramFactory& factory, bool statements);

}  // namespace graphdb::sim
