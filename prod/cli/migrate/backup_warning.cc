#include "prod/cli/migrate/backup_warning.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/cli/migrate/calls.h"

namespace graphdb::cli {
namespace {

// A side that is down must not hold up the command.
constexpr Duration kBackupAnswerWithin = Duration::Seconds(3);

// A release or a cluster version without continuous backup has none.
absl::StatusOr<v1::BackupStatus> BackupOf(client::Client* side) {
  if (side == nullptr) return absl::InvalidArgumentError("its address or login is not valid");
  v1::AdminRequest request;
  request.mutable_backup()->set_status(true);
  const absl::StatusOr<v1::AdminResponse> response = side->Admin(std::move(request));
  if (response.ok()) return response->backup();
  const absl::Status& error = response.status();
  if (absl::IsFailedPrecondition(error) || absl::IsInvalidArgument(error) ||
      absl::IsUnimplemented(error)) {
    return v1::BackupStatus();
  }
  return error;
}

bool StepApplies(MigrationStep step, const v1::MigrationStatus& status) {
  if (step == MigrationStep::kAfterCutover) return status.cluster_is_primary();
  if (step == MigrationStep::kAfterRollback) return IsRunning(status);
  return IsRunning(status) && (step == MigrationStep::kCutover || status.cluster_is_primary());
}

}  // namespace

void WarnAboutBackup(Invocation& call, MigrationStep step, const std::string& source) {
  const Duration limit = std::min(call.timeout(), kBackupAnswerWithin);
  client::Client* const cluster = call.Connect({.timeout = limit});
  if (cluster == nullptr) return;
  const absl::StatusOr<v1::MigrationStatus> status = MigrationStatusOf(cluster);
  if (!status.ok() || !StepApplies(step, *status)) return;
  ConnectOptions at_source = SourceTarget(source, *status);
  at_source.long_running = false;
  at_source.timeout = limit;
  const bool back = step == MigrationStep::kRollback || step == MigrationStep::kAfterRollback;
  const char* const primary = back ? "the source" : "the cluster";
  const char* const follower = back ? "the cluster" : "the source";
  const auto warn = [&call](const auto&... words) {
    PrintError(absl::StrCat("warning: ", words...), call.console());
  };
  const absl::StatusOr<v1::BackupStatus> kept = BackupOf(back ? call.Connect(at_source) : cluster);
  if (kept.ok() && kept->running()) {
    if (!kept->problem().empty()) warn("the backup of ", primary, " is failing: ", kept->problem());
    return;
  }
  const absl::StatusOr<v1::BackupStatus> ended = BackupOf(back ? cluster : call.Connect(at_source));
  if (ended.ok() && !ended->has_settings()) return;
  if (!kept.ok()) {
    warn("cannot tell whether ", primary, " has a continuous backup: ", kept.status().message());
  } else if (!ended.ok()) {
    warn(primary, " has no continuous backup, and ", follower, " cannot be asked whether it had ",
         "one; if so, run `graphdb-cli backup start` on ", primary);
  } else {
    warn(primary, " has no continuous backup, and that of ", follower, " stores no writes after ",
         back ? "the rollback" : "the cutover", "; run `graphdb-cli backup start` on ", primary);
  }
}

}  // namespace graphdb::cli
