#include "prod/server/restore_flags.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "prod/exit/exit_code.h"

namespace graphdb::prod {

CLI::App* AddRestoreCommand(CLI::App& app, RestoreOptions* options) {
  CLI::App* const restore = app.add_subcommand(
      "restore", "Load a snapshot into the data folder of a node that has never been started.");
  restore
      ->add_option("--snapshot", options->snapshot_file,
                   "snapshot or delta file, plain, gzip or zstd; - for standard input")
      ->required();
  restore->add_option("--data-dir", options->data_dir, "storage.data_dir of the node")->required();
  restore->add_flag("--incremental", options->incremental,
                    "the file is a delta; apply it to the snapshot restored earlier");
  restore->add_flag("--force-consistency", options->force_consistency,
                    "verify the whole folder, and repair it if the file is a full snapshot");
  return restore;
}

int RunRestoreCommand(const RestoreOptions& options) {
  const absl::StatusOr<std::string> done = RestoreSnapshot(options);
  if (!done.ok()) {
    std::fprintf(stderr, "graphdb: %s\n", std::string(done.status().message()).c_str());
    return ExitCodeOf(done.status());
  }
  std::fputs(done->c_str(), stdout);
  return 0;
}

}  // namespace graphdb::prod
