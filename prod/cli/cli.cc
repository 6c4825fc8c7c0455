#include "prod/cli/cli.h"

#include <algorithm>
#include <exception>
#include <iostream>
#include <string>
#include <vector>

#include "prod/cli/command_line.h"
#include "prod/cli/commands/all.h"
#include "prod/cli/invocation.h"
#include "prod/client/grpc_transport.h"
#include "prod/rpc/library_logs.h"

namespace graphdb::cli {
namespace {

ExitCode Run(const std::vector<std::string>& args) {
  const CommandSet commands = AllCommands();
  const ParsedCommandLine parsed = ParseCommandLine(commands, args, std::cout, std::cerr);
  if (parsed.command == nullptr) return parsed.code;
  Invocation call(parsed.flags, std::cout, std::cerr, client::MakeGrpcTransport);
  return parsed.command->run(call);
}

}  // namespace

int CliMain(int argc, char** argv) {
  prod::SendLibraryLogs(nullptr);
  const Console console{std::cout, std::cerr};
  ExitCode code = kRefused;
  try {
    code = Run({argv + std::min(argc, 1), argv + argc});
  } catch (const std::exception& e) {
    PrintError(e.what(), console);
  }
  if (std::cout.flush().good()) return code;
  PrintError("cannot write to standard output; the output is incomplete", console);
  return code == kOk ? kRefused : code;
}

}  // namespace graphdb::cli
