// ImportSteps: `graphdb-cli import` into the running cluster, driven through the shipped importer,
// with the plan's interruptions, damaged copies and concurrent readers and writers.
//
// A method that returns false or an unset value has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "sim/procedures/migration/migration_file.h"
#include "sim/procedures/migration/migration_result.h"
#include "sim/procedures/standard/copy_readers.h"
#include "sim/procedures/standard/database.h"
#include "sim/procedures/standard/import_tally.h"

namespace graphdb::sim {

class ImportSteps {
 public:
  // All arguments outlive it.
  ImportSteps(const MigrationPlan& plan, Database& cluster, MigrationResult& result);

  // Imports the file over the copy that `earlier` has left, repeating the command until it is
  // complete. If `abandoned` is not null, an import of that file is interrupted first; it is `file`
  // itself or an older one. For an empty cluster, `earlier` is a default value.
  bool Import(const MigrationFile& file, const MigrationFile& earlier,
              const MigrationFile* abandoned);
  // Runs the command once, to its end, and returns what it reports.
  std::optional<absl::Status> Offer(const std::string& bytes);
  // Likewise with --force-consistency.
  std::optional<absl::Status> Repair(const MigrationFile& file);
  // Of the last command.
  const migrate::ImportReport& report() const { return report_; }

 private:
  struct Command {
    const std::string& bytes;
    std::optional<uint32_t> stop_after = {};  // requests
    // If not 0, the command stops before its last request at the latest. If it stops at a batch,
    // the node that works on that batch crashes after so many events.
    uint64_t crash_after = 0;
    std::string repair_to_digest = {};
    bool probes_writes = false;  // once the import has begun, checks that writes are refused
  };
  // What interrupted commands have left in the cluster.
  struct Unfinished {
    std::string file_id;
    uint64_t stored = 0;  // records
    bool exact = true;    // false if a further batch may have been stored
    bool maybe_aborted = false;
  };

  // An interrupted command reports kCancelled.
  std::optional<absl::Status> Run(const Command& command);
  // Run for a valid file. Checks where the import resumes.
  std::optional<absl::Status> Continue(const MigrationFile& file, const Command& command);
  bool ImportDamaged(const MigrationFile& file, const MigrationFile& earlier);
  bool Abandon(const MigrationFile& file, const MigrationFile& earlier);
  bool ExpectRefusal(const std::string& bytes, absl::string_view what, absl::string_view advice);
  bool Abort(const MigrationFile& earlier);

  const MigrationPlan& plan_;
  Database& cluster_;
  MigrationResult& result_;
  CopyReaders readers_;
  uint64_t runs_ = 0;
  std::optional<Unfinished> unfinished_;
  ImportTally tally_;
  migrate::ImportReport report_;
};

}  // namespace graphdb::sim
