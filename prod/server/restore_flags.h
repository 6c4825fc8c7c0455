// The command line of `graphdb restore`.
//
//   RestoreOptions options;
//   CLI::App* const restore = AddRestoreCommand(app, &options);
//   app.parse(argc, argv);
//   if (restore->parsed()) return RunRestoreCommand(options);
//
// Main thread only.
#pragma once

#include "prod/server/restore_command.h"

namespace CLI {
class App;
}  // namespace CLI

namespace graphdb::prod {

// Adds the subcommand to `app`. Parsing fills `options`, which must outlive `app`'s parse().
CLI::App* AddRestoreCommand(CLI::App& app, RestoreOptions* options);

// Runs the restore, prints its result or its error, and returns the exit status.
int RunRestoreCommand(const RestoreOptions& options);

}  // namespace graphdb::prod
