// Restorer: `graphdb restore` on the stopped folder of the cluster's first node, with the plan's
// crashes and damaged copies. It also decides which program each node of the cluster runs.
//
// A method that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sim/procedures/migration/migration_file.h"
#include "sim/procedures/migration/migration_result.h"
#include "sim/procedures/standard/database.h"
#include "sim/world/restore_program.h"

namespace graphdb::sim {

class Restorer {
 public:
  // `plan` and `result` outlive it.
  Restorer(const MigrationPlan& plan, MigrationResult& result);

  // The factory of the cluster's world.
  std::unique_ptr<Program> Make(const ProgramOptions& options, env::Env& env);

  // Restores a snapshot or a delta. The command is repeated after a crash, and after a refusal
  // that a fault explains.
  bool Restore(Database& cluster, const MigrationFile& file);
  // Runs the command once on a delta, without crashes. The result is unset if the run has ended.
  std::optional<absl::Status> Offer(Database& cluster, const std::string& delta);
  // From now on every node that starts is a database node.
  void Finish() { slot_ = Slot::kNode; }

 private:
  enum class Slot : uint8_t { kRestore, kUnfinished, kNode };

  // Leaves the job without a result if the machine crashed. `crash_after` 0 means never.
  bool RunOnce(Database& cluster, uint64_t crash_after, bool power);
  bool StartOnUnfinished(Database& cluster);
  bool Rerun(Database& cluster, const MigrationFile& file, bool damaged);
  uint64_t ExpectedEvents(const MigrationFile& file) const;

  const MigrationPlan& plan_;
  MigrationResult& result_;
  const ProgramFactory nodes_;
  RestoreJob job_;
  Slot slot_ = Slot::kRestore;
  std::string left_behind_;  // a state that no crash may leave; empty if there was none
  bool founded_ = false;     // a node was started on a finished restore
};

}  // namespace graphdb::sim
