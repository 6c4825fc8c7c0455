// The command line of graphdb-sim explore.
//
// One thread, because --changed runs git.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/explore/exploration.h"
#include "sim/tool/changed_code.h"
#include "sim/tool/command_line.h"

namespace graphdb::sim {

struct ExploreArguments {
  ExploreOptions options;
  uint32_t seconds = 0;  // 0: until the last seed
  uint32_t jobs = 0;     // 0: all cores
  uint32_t seed_timeout_s = 600;
  uint32_t shrink_s = 20;  // with a folder: spent on the first failure of each kind; 0: none
  std::string json;        // a file
  std::string out;         // a folder; not given: that of the JSON, FILE.d
  bool out_given = true;   // false: what another exploration left there may go
  std::string mutant;
  std::string commit;
  std::optional<ChangedCode> changed;
};

// InvalidArgument: names the argument, its value and what was expected.
absl::StatusOr<ExploreArguments> ParseExploreArguments(const GivenOptions& args);

}  // namespace graphdb::sim
