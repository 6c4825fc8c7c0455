// Target: the new cluster of a migration run, and the operator's steps on it: restores, the start
// of the cluster, imports and the cutover.
//
// A method that returns false has ended the run.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/procedures/migration/migration_result.h"
#include "sim/procedures/standard/database.h"
#include "sim/procedures/standard/import_steps.h"
#include "sim/procedures/standard/restorer.h"
#include "sim/procedures/standard/source.h"

namespace graphdb::sim {

class Target {
 public:
  // All arguments outlive it. `source` has taken its files. `own` is as in Database.
  Target(Deployment& deployment, const Source& source, const LedgerGraph& own,
         MigrationResult& result);

  // Starts the cluster and gives it the source's files in the way that the plan names.
  // `on_formed` is called when the cluster is healthy, before any import.
  bool Receive(absl::FunctionRef<void()> on_formed);
  // Imports a full copy of the source with --force-consistency.
  bool Repair(const MigrationFile& file);
  // Lets clients write, and checks that their timestamps and ids continue above the source's.
  bool CutOver();
  // After the cutover the cluster has writes of its own, so it must refuse this newer file.
  bool CheckRefusesImport(const MigrationFile& file);
  // The constraints that the cluster received have held after each of its first writes and at the
  // end, unless one of the application's DROP statements names them.
  bool CheckConstraintsHeld(const std::set<std::string>& drops);

  Database& database() { return database_; }

 private:
  bool RestoreFiles(size_t count);
  bool Form();
  bool ImportFiles(size_t first);
  // A file that can complete an unfinished import of `file` over `copy`, and is not after `last`.
  const MigrationFile& ChooseReplacement(const MigrationFile& file, const MigrationFile& copy,
                                         Timestamp last) const;
  // Creates an index of the cluster's own, and checks that an own constraint stops an import.
  bool CreateOwnDefinitions(const MigrationFile& next);
  bool Execute(const std::string& statement);
  bool CheckDefinitions(const MigrationFile& last);
  // Offers files that must not change the copy, which is complete through files()[applied].
  bool OfferWrongFiles(size_t applied, bool running);
  bool ExpectRefusal(const std::optional<absl::Status>& answer, absl::string_view file,
                     absl::string_view advice, bool running);

  const MigrationPlan& plan_;
  const Source& source_;
  MigrationResult& result_;
  Restorer restorer_;
  Database database_;
  ImportSteps imports_;
  SessionCounters counters_;
  Session statements_{database_.world(), kSchemaClient, Random(plan_.seed), counters_};
  IndexDefinitions own_;
  IndexDefinitions received_;
};

}  // namespace graphdb::sim
