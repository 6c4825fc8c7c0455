// `migrate status`.
#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/migrate/status_report.h"

namespace graphdb::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kPollEvery = std::chrono::milliseconds(100);
constexpr auto kFirstReportAfter = std::chrono::seconds(2);
constexpr auto kReportEvery = std::chrono::seconds(10);

void Print(const Invocation& call, const v1::MigrationStatus& status) {
  if (call.json()) {
    PrintJson(MigrationJson(status), call.console());
  } else {
    call.console().out << MigrationText(status) << std::flush;
  }
}

// Empty if the follower can catch up without a command.
std::string WhyWaitingIsFutile(const v1::MigrationStatus& status) {
  if (status.phase() == v1::MIGRATION_NONE) return "no migration has been started";
  if (!IsRunning(status) || status.phase() == v1::MIGRATION_STOPPED) {
    return "the migration is " + PhaseText(status.phase());
  }
  return status.paused() ? "the migration is paused" : "";
}

ExitCode Status(Invocation& call, bool wait) {
  const Console& console = call.console();
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  const auto limit = std::chrono::seconds(call.flags().timeout_s.value_or(kTimeoutSecondsMax));
  const Clock::time_point begun = Clock::now();
  for (Clock::time_point report = begun + kFirstReportAfter;;) {
    const absl::StatusOr<v1::MigrationStatus> status = MigrationStatusOf(client);
    if (!status.ok()) return Report(status.status(), console);
    const std::string futile = WhyWaitingIsFutile(*status);
    const bool done = !wait || status->synced();
    if (done || !futile.empty() || Clock::now() - begun >= limit) {
      Print(call, *status);
      if (done) return kOk;
      if (futile.empty()) {
        return Fail(kUnavailable,
                    absl::StrCat("the follower is not synced after ", limit.count(), " s"),
                    console);
      }
      const std::string& next = status->next_command();
      return Fail(kRefused,
                  absl::StrCat("the follower cannot catch up: ", futile,
                               next.empty() ? "" : "; run `" + next + "`"),
                  console);
    }
    if (Clock::now() >= report) {
      PrintError("waiting: " + MigrationSummary(*status), console);
      report = Clock::now() + kReportEvery;
    }
    std::this_thread::sleep_for(kPollEvery);
  }
}

}  // namespace

void AddMigrateStatusCommand(CommandSet* set) {
  const auto wait = std::make_shared<bool>(false);
  set->Add({.name = "migrate status",
            .summary = "Show the phase, progress, lag and remaining time, and the next command.",
            .details = "--wait-synced has no time limit unless --timeout is given. It exits with\n"
                       "status 1 if the migration is paused, has stopped or has ended.",
            .examples = {"migrate status --cluster new", "migrate status --wait-synced"},
            .options = {{"--wait-synced", "Wait until the follower has caught up", wait.get()}},
            .run = [wait](Invocation& call) { return Status(call, *wait); }});
}

}  // namespace graphdb::cli
