// The options of `graphdb-sim test`.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/serve/fault_deck.h"
#include "sim/tool/command_line.h"

namespace graphdb::sim {

struct TestArguments {
  // The line that runs the same test with other options for the selection of cases.
  std::string RepeatLine(uint64_t seed, const std::string& selection) const;

  std::vector<std::string> command;
  uint64_t first_seed = 1;
  uint64_t last_seed = 2;
  bool has_seeds = false;  // Otherwise seed 2 runs only where it is likely to show more.
  std::vector<CommitFault> faults = {CommitFault::kLostAnswer, CommitFault::kConflict,
                                     CommitFault::kLeaderCrash, CommitFault::kCutover};
  std::vector<std::string> only;  // kinds; empty: all
  std::vector<std::string> skipped;
  std::vector<std::string> ignored_properties;
  std::string invariants;
  std::string snapshot;
  std::string junit;
  std::string record;
  std::string bolt = "127.0.0.1:0";
  std::optional<uint32_t> timeout_seconds;
  bool auto_commit = false;
  bool checks_statements = false;
  bool strict = false;
  bool fail_fast = false;
  bool verbose = false;
  GivenOptions repeated;  // those that RepeatLine keeps
};

absl::StatusOr<TestArguments> ParseTestArguments(const CommandLine& line);

}  // namespace graphdb::sim
