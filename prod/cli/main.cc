// graphdb-cli: the command-line client for queries and operations.
#include <unistd.h>

#include <cstdio>

#include "prod/cli/cli.h"

int main(int argc, char** argv) {
  const int code = graphdb::cli::CliMain(argc, argv);
  // The exit handlers of libraries would free what gRPC's threads may still use for a handshake.
  (void)std::fflush(nullptr);
  _exit(code);
}
