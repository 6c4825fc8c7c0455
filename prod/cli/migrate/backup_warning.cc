#include "prod/cli/migrate/backup_warning.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "prod/cli/migrate/calls.h"

namespace graphdb::cli {
namespace {

// A side that is down must not hold up the command.
constexpr Duration kBackupAnswerWithin = Duration::Seconds(3);
constexpr auto kPollHoldsEvery = std::chrono::milliseconds(200);
constexpr int kBackupPollsMax = 10;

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

// A follower keeps the hold of its backup until the target has every commit before the switch.
bool HasUnstoredCommits(client::Client* follower) {
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  const absl::StatusOr<v1::AdminResponse> response = follower->Admin(std::move(request));
  return response.ok() && absl::c_any_of(response->holds().holds(), [](const v1::HoldInfo& hold) {
           return hold.kind() == v1::HOLD_BACKUP && hold.keeps_changes() && hold.lost().empty();
         });
}

bool StepApplies(MigrationStep step, const v1::MigrationStatus& status) {
  if (step == MigrationStep::kAfterCutover) return status.cluster_is_primary();
  if (step == MigrationStep::kAfterRollback) return IsRunning(status);
  return IsRunning(status) && (step == MigrationStep::kCutover || status.cluster_is_primary());
}

}  // namespace

void WarnOfUnstoredCommits(Invocation& call, const v1::MigrationStatus& status) {
  if (status.switches() == 0) return;
  ConnectOptions options =
      status.cluster_is_primary() ? SourceTarget("", status) : ConnectOptions();
  options.long_running = false;
  options.timeout = std::min(call.timeout(), kBackupAnswerWithin);
  client::Client* const follower = call.Connect(options);
  if (follower == nullptr) return;
  for (int poll = 0; poll < kBackupPollsMax; ++poll) {
    if (!HasUnstoredCommits(follower)) return;
    std::this_thread::sleep_for(kPollHoldsEvery);
  }
  const char* const name = status.cluster_is_primary() ? "the source" : "the cluster";
  PrintError(
      absl::StrCat("warning: the backup of ", name, " has not stored its last commits yet; keep ",
                   name, " running until `graphdb-cli backup status` shows `waiting` there"),
      call.console());
}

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
