#include "prod/server/restore_flags.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "prod/exit/exit_code.h"
#include "prod/server/restore_source.h"

namespace graphdb::prod {
namespace {

// Returns the option --from.
CLI::Option* AddBackupFlags(CLI::App& restore, RestoreOptions::Backup* options) {
  // An unset shell variable must not turn a restore of the past into one of the newest moment.
  const auto not_empty = [](const std::string& value) {
    return value.empty() ? "it is empty" : "";
  };
  const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
    return restore.add_option(name, value, help)
        ->type_name(type)
        ->check(not_empty)
        ->group("Options for a continuous backup");
  };
  CLI::Option* const from =
      add("--from", options->url, "URL", "target of `graphdb-cli backup start`: file: or s3:");
  add("--at", options->at, "TIME", "RFC 3339 time or commit timestamp (default: the newest moment)")
      ->needs(from);
  add("--history", options->history, "ID", "which database, if the target has several")
      ->needs(from);
  add("--config", options->config_file, "FILE",
      "config whose section `backup` applies (default: that of this machine)")
      ->needs(from);
  return from;
}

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
           restore.add_option(
               milestone2::kKeyFileFlag, options->key_file,
               "file with the key of encrypted data, as 64 hex digits; also for --from"),
           restore.add_option(milestone2::kTempDirFlag, options->temp_dir,
                              "folder for temporary files (default: the parent of --data-dir)"),
       }) {
    option->group("Options for data of the original Milestone 2");
  }
}

}  // namespace

CLI::App* AddRestoreCommand(CLI::App& app, RestoreOptions* options) {
  CLI::App* const restore = app.add_subcommand(
      "restore",
      "Load a snapshot or a backup into the data folder of a node that has never been started.");
  CLI::Option* const snapshot = restore->add_option(
      "--snapshot", options->snapshot_file,
      "snapshot or delta file, plain, gzip or zstd; - for standard input; or a "
      "data folder, snapshot.json or backup archive of the original Milestone 2");
  restore->add_option("--data-dir", options->data_dir, "storage.data_dir of the node")->required();
  CLI::Option* const incremental =
      restore->add_flag("--incremental", options->incremental,
                        "the file is a delta; apply it to the snapshot restored earlier");
  restore->add_flag("--force-consistency", options->force_consistency,
                    "verify the whole folder, and repair it if the file is a full snapshot");
  restore->add_flag("--without-users", options->without_users,
                    "leave out the users, so that the restored database is open to everyone");
  CLI::Option* const from = AddBackupFlags(*restore, &options->backup);
  from->excludes(snapshot)->excludes(incremental);
  restore->callback([snapshot, from] {
    if (snapshot->empty() && from->empty()) throw CLI::RequiredError("--snapshot or --from");
  });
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
