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
#include "sim/migrate/copy_readers.h"
#include "sim/migrate/database.h"
#include "sim/migrate/migration_file.h"
#include "sim/migrate/migration_run.h"

namespace graphdb::sim {

class ImportSteps {
 public:
  // All arguments outlive it.
  ImportSteps(const MigrationPlan& plan, Database& cluster, MigrationResult& result);

  // Imports the file over the copy `earlier`, repeating the command until it is complete.
  bool Import(const MigrationFile& file, const LedgerGraph& earlier);
  // Runs the command once, to its end, and returns what it reports.
  std::optional<absl::Status> Offer(const std::string& bytes);
  // Likewise with --force-consistency.
  std::optional<absl::Status> Repair(const MigrationFile& file);

 private:
  struct Command {
    const std::string& bytes;
    std::optional<uint32_t> stop_after = {};  // requests
    std::string repair_to_digest = {};
    bool probes_writes = false;  // once the import has begun, checks that writes are refused
  };

  // An interrupted command reports kCancelled.
  std::optional<absl::Status> Run(const Command& command);
  bool ImportDamaged(const MigrationFile& file, const LedgerGraph& earlier);
  bool Abort(const LedgerGraph& earlier);

  const MigrationPlan& plan_;
  Database& cluster_;
  Stage& stage_;
  MigrationResult& result_;
  CopyReaders readers_;
  uint64_t runs_ = 0;
};

}  // namespace graphdb::sim
