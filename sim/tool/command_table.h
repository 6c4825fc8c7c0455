// The commands of graphdb-sim with their options, help texts and examples.
//
// Plain values; thread-safe.
#pragma once

#include <string>
#include <vector>

namespace graphdb::sim {

struct OptionSpec {
  std::string name;   // "--seed", or "FILE" for a positional argument.
  std::string value;  // The placeholder in the help text. Empty for a flag.
  std::string help;   // Empty if the option is accepted but has no use with this command.
};

struct CommandSpec {
  std::string name;
  std::string summary;
  std::vector<OptionSpec> options;
  std::string footer;  // Examples and exit statuses.
};

std::vector<CommandSpec> Commands();

// The end of `graphdb-sim --help`.
std::string ProgramFooter();

}  // namespace graphdb::sim
