// graphdb-cli: the command-line client for queries and operations.
#include "prod/cli/cli.h"

int main(int argc, char** argv) { return graphdb::cli::CliMain(argc, argv); }
