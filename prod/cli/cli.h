// The entry point of graphdb-cli. Exit statuses are listed in docs/exit-status.md.
//
// Call it once per process.
#pragma once

namespace graphdb::cli {

// Takes the arguments of main() and returns the exit status.
int CliMain(int argc, char** argv);

}  // namespace graphdb::cli
