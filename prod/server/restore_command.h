// `graphdb restore`: loads a snapshot, a delta or a moment of a backup into the data folder of a
// node that has never been started. core/migrate/restore.h does the work; this file connects it to
// the input file, the folder and the terminal.
//
// The calling thread runs an event loop until the restore ends.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "prod/milestone2/options.h"

namespace graphdb::prod {

struct RestoreOptions {
  std::string snapshot_file;
  std::string data_dir;
  bool incremental = false;
  bool force_consistency = false;
  milestone2::Options milestone2 = {};  // a backup uses only its key file
  bool without_users = false;
  // Optional. Receives warnings, which do not make the restore fail.
  std::function<void(const std::string&)> warn = {};
  struct Backup {
    std::string url;  // if it is not empty, this is the input in place of `snapshot_file`
    std::string at;
    std::string history;
    std::optional<std::string> config_file;
  } backup = {};
};

// Returns the report for the user. kInvalidArgument and kFailedPrecondition (a mistake of the
// operator) and a damaged file (kDataLoss) change nothing. After other errors, such as a full disk,
// the same command can be run again.
absl::StatusOr<std::string> RestoreSnapshot(const RestoreOptions& options);

}  // namespace graphdb::prod
