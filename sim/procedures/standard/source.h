// Source: the old database of a migration run, and the operator's steps on it: the snapshot, the
// deltas, the fence and the rollback. Clients write throughout.
//
// A method that returns false or an unset value has ended the run.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "sim/procedures/migration/migration_file.h"
#include "sim/procedures/migration/migration_result.h"
#include "sim/procedures/migration/schema_changes.h"
#include "sim/procedures/standard/database.h"
#include "sim/workload/application.h"

namespace graphdb::sim {

class Source {
 public:
  // All arguments outlive it.
  Source(Deployment& deployment, Application& application, MigrationResult& result);

  bool SetUp();

  // Takes the plan's files and checks each against the ledger. In Type 2 the database is
  // read-only afterwards.
  bool TakeFiles();
  // Checks that the fence has held, lifts it and checks that the database takes new writes.
  bool RollBack();
  bool CheckFenceHeld();
  // A full snapshot of the present graph. Requires stopped clients.
  std::optional<MigrationFile> Export();
  bool CheckAtRest();

  Database& database() { return database_; }
  // What the cluster receives, in order. The first file is a full snapshot.
  const std::vector<MigrationFile>& files() const { return files_; }
  // Full snapshots that the cluster does not need.
  const std::vector<MigrationFile>& backups() const { return backups_; }
  // A delta that begins after the first file ends, if the plan has produced one.
  const std::optional<MigrationFile>& delta_with_gap() const { return delta_with_gap_; }

 private:
  bool Load();
  bool Purge(uint32_t percent);
  bool Round(MigrationPlan::File kind);
  bool Fence();
  bool RestartWhileFenced();
  bool TakeLastFile();
  bool TakeFull(std::vector<MigrationFile>* out, const std::vector<uint32_t>& crashes);
  bool TakeDelta(MigrationPlan::File kind);
  // Leaves `file` unset if the request is refused because a hold has ended.
  bool Take(const v1::SnapshotRequest& request, const std::vector<uint32_t>& crashes,
            std::optional<MigrationFile>* file);
  bool CheckFiles();
  bool CheckFile(MigrationFile* file);
  bool CheckHoldsEnd();
  bool holds_may_end() const;

  const MigrationPlan& plan_;
  MigrationResult& result_;
  Application& application_;
  Database database_;
  SchemaChanges schema_;
  std::vector<MigrationFile> files_;
  std::vector<MigrationFile> backups_;
  std::optional<MigrationFile> delta_with_gap_;
  Timestamp fence_;
  bool warned_ = false;  // the operator was told that a file has no hold
};

}  // namespace graphdb::sim
