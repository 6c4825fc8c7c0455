#include "prod/server/restore_flags.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "prod/exit/exit_code.h"
#include "prod/server/restore_source.h"

namespace graphdb::prod {
namespace {

void AddMilestone2Flags(CLI::App& restore, milestone2::Options* options) {
  for (CLI::Option* const option : {
           restore.add_flag(milestone2::kDropDanglingEdgesFlag, options->drop_dangling_edges,
                            "drop edges whose start or end node is missing"),
           restore.add_flag(milestone2::kDropInvalidNamesFlag, options->drop_invalid_names,
                            "drop labels and property keys that are empty or too long; such an "
                            "edge type becomes UNTYPED"),
           restore.add_flag(milestone2::kMergeTenantsFlag, options->merge_tenants,
                            "put the elements of all tenants into one graph"),
           restore.add_option(milestone2::kPropertyPrefixFlag, options->property_prefix,
                              "prefix of the properties weight, created_at and updated_at "
                              "(default: _)"),
           restore.add_option(milestone2::kKeyFileFlag, options->key_file,
                              "file with the key of encrypted data, as 64 hex digits"),
           restore.add_option(milestone2::kTempDirFlag, options->temp_dir,
                              "folder for temporary files (default: the parent of --data-dir)"),
       }) {
    option->group("Options for data of the original Milestone 2");
  }
}

}  // namespace

CLI::App* AddRestoreCommand(CLI::App& app, RestoreOptions* options) {
  CLI::App* const restore = app.add_subcommand(
      "restore", "Load a snapshot into the data folder of a node that has never been started.");
  restore
      ->add_option("--snapshot", options->snapshot_file,
                   "snapshot or delta file, plain, gzip or zstd; - for standard input; or a "
                   "data folder, snapshot.json or backup archive of the original Milestone 2")
      ->required();
  restore->add_option("--data-dir", options->data_dir, "storage.data_dir of the node")->required();
  restore->add_flag("--incremental", options->incremental,
                    "the file is a delta; apply it to the snapshot restored earlier");
  restore->add_flag("--force-consistency", options->force_consistency,
                    "verify the whole folder, and repair it if the file is a full snapshot");
  restore->add_flag("--without-users", options->without_users,
                    "leave out the users, so that the restored database is open to everyone");
  AddMilestone2Flags(*restore, &options->milestone2);
  return restore;
}

int RunRestoreCommand(const RestoreOptions& options) {
  RestoreOptions with_warnings = options;
  with_warnings.warn = [](const std::string& warning) {
    std::fprintf(stderr, "graphdb: warning: %s\n", warning.c_str());
  };
  const absl::StatusOr<std::string> done = RestoreFromSource(with_warnings);
  if (!done.ok()) {
    std::fprintf(stderr, "graphdb: %s\n", std::string(done.status().message()).c_str());
    return ExitCodeOf(done.status());
  }
  std::fputs(done->c_str(), stdout);
  return 0;
}

}  // namespace graphdb::prod
