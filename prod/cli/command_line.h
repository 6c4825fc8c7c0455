// CommandLine: parses the arguments of graphdb-cli, and prints help and usage errors.
//
// Not synchronised.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include "prod/cli/command.h"
#include "prod/cli/global_flags.h"

namespace graphdb::cli {

struct ParsedCommandLine {
  const Command* command = nullptr;  // null if there is nothing to run; exit with `code`
  prod::ExitCode code = prod::kOk;
  GlobalFlags flags;
};

// `args` excludes the program's name. Stores the values of the selected command's options.
ParsedCommandLine ParseCommandLine(const CommandSet& commands, const std::vector<std::string>& args,
                                   std::ostream& out, std::ostream& err);

}  // namespace graphdb::cli
