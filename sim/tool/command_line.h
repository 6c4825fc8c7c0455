// Splits the command line of graphdb-sim into a command and its options. Each command validates the
// values of its own options.
//
// Pure function; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::sim {

struct GivenOption {
  std::string name;   // As in OptionSpec.
  std::string value;  // Empty for a flag.
};
// An option that was given twice appears twice, in the order given.
using GivenOptions = std::vector<GivenOption>;

struct CommandLine {
  std::string text;  // The help or the version, if one was asked for. No command runs then.
  std::string note;  // For standard error, after `text`.
  std::string command;
  GivenOptions options;
  GivenOptions second_run;  // For diverge: the options after "--", or else the same options again.
  std::vector<std::string> user_command;  // For test: the words after "--".
};

// `args` excludes the program's name. Returns InvalidArgument, with a suggestion where one is
// close, for a command or option that is not in Commands().
absl::StatusOr<CommandLine> ParseCommandLine(std::vector<std::string> args);

}  // namespace graphdb::sim
