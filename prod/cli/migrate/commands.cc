// The commands that change the state of a live migration.
#include "prod/cli/migrate/commands.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/migrate/backup_warning.h"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/status_report.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

// The first line of a command's output.
struct Outcome {
  std::string changed;
  std::string unchanged;  // the migration was already in the wanted state
};

void WarnOfFeedLoss(const v1::MigrationStatus& status, const Console& console) {
  if (status.has_feed_loss()) PrintError("warning: " + status.feed_loss().warning(), console);
}

// The end of a background build changes the schema too, so an operator cannot avoid this
// cancellation. Released servers distinguish it only by its message.
absl::StatusOr<v1::MigrateResponse> CallPastSchemaChanges(client::Client* client,
                                                          const v1::MigrateRequest& request) {
  constexpr int kSwitchAttemptsMax = 3;  // migration.switch_attempts_max
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<v1::MigrateResponse> response = CallMigrate(client, request);
    const bool cancelled =
        (request.has_cutover() || request.has_rollback()) &&
        absl::IsFailedPrecondition(response.status()) &&
        absl::StrContains(response.status().message(), "indexes or constraints have just changed");
    if (!cancelled || attempt == kSwitchAttemptsMax) return response;
  }
}

ExitCode Change(Invocation& call, const v1::MigrateRequest& request, const Outcome& outcome) {
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  if (request.has_finalize()) WarnAboutBackup(call, MigrationStep::kAfterCutover);
  const absl::StatusOr<v1::MigrateResponse> response = CallPastSchemaChanges(client, request);
  if (!response.ok()) {
    const ExitCode code = ReportUnanswered(response.status(), call.console());
    if (request.has_start() && absl::StrContains(response.status().message(), "reach the source")) {
      call.console().err << "The cluster's nodes connect to the source themselves. Check the "
                            "address, the firewall, and migration.tls in their config.\n";
    }
    return code;
  }
  if (call.json()) {
    Json json = {{"changed", response->changed()}};
    json.update(MigrationJson(response->status()));
    PrintJson(json, call.console());
  } else {
    call.console().out << (response->changed() ? outcome.changed : outcome.unchanged) << "\n"
                       << MigrationText(response->status());
  }
  if (request.has_cutover() || request.has_rollback()) {
    WarnOfFeedLoss(response->status(), call.console());
  }
  // Only now, so that a side which is slow to answer does not delay the switch.
  if (request.has_cutover()) WarnAboutBackup(call, MigrationStep::kAfterCutover);
  if (request.has_rollback() && response->changed()) {
    WarnAboutBackup(call, MigrationStep::kAfterRollback);
  }
  if (request.has_finalize() || request.has_abort())
    WarnOfUnstoredCommits(call, response->status());
  return kOk;
}

// Adds a command without arguments, whose request has the field that `action` sets.
void AddPlain(CommandSet* set, Command command, void (v1::MigrateRequest::*action)(bool),
              Outcome outcome) {
  command.examples = {command.name + " --cluster new"};
  command.run = [action, outcome = std::move(outcome)](Invocation& call) {
    v1::MigrateRequest request;
    (request.*action)(true);
    return Change(call, request, outcome);
  };
  set->Add(std::move(command));
}

ExitCode Start(Invocation& call, const std::string& source) {
  const absl::StatusOr<std::string> addresses = SourceAddresses(source);
  if (!addresses.ok()) return Fail(kUsage, addresses.status().message(), call.console());
  v1::MigrateRequest request;
  request.set_start(*addresses);
  return Change(call, request,
                {"the cluster follows the source and refuses client writes",
                 "this migration is already running"});
}

void AddStart(CommandSet* set) {
  const auto source = std::make_shared<std::string>();
  set->Add({.name = "migrate start",
            .summary = "Make the new cluster follow a running database, as its shadow.",
            .details =
                "The cluster must be empty or hold a snapshot of the source. It copies what\n"
                "it lacks in the background and then applies the source's changes. Its\n"
                "nodes connect to the source's address themselves.",
            .examples = {"migrate start --cluster new --source 10.0.0.5:9000",
                         "migrate start --cluster new --source old"},
            .options = {{"--source", "The database to follow", source.get(), "NAME|ADDRESS", true}},
            .run = [source](Invocation& call) { return Start(call, *source); }});
}

ExitCode Throttle(Invocation& call, int64_t rate) {
  v1::MigrateRequest request;
  request.set_throttle(static_cast<uint64_t>(rate));
  const std::string text =
      rate == 0 ? "the backfill has no limit"
                : absl::StrCat("the backfill copies at most ", rate, " keys per second");
  return Change(call, request, {text, text});
}

void AddThrottle(CommandSet* set) {
  const auto rate = std::make_shared<int64_t>(0);
  set->Add({.name = "migrate throttle",
            .summary = "Limit the speed of the backfill.",
            .details = "A node is one key, and a relationship is three. The limit may be set\n"
                       "before `migrate start`. It does not slow the stream of new changes.",
            .examples = {"migrate throttle 20000", "migrate throttle 0"},
            .options = {{"rate", "Keys per second; 0 removes the limit", rate.get(), "", true,
                         Option::Range{0, 1e9}}},
            .run = [rate](Invocation& call) { return Throttle(call, *rate); }});
}

struct ShiftFlags {
  std::string percents;
  std::string interval;
  int64_t compare_one_in = 0;
};

absl::StatusOr<v1::ShiftReads> ShiftOf(const ShiftFlags& flags) {
  v1::ShiftReads shift;
  for (const absl::string_view step : absl::StrSplit(flags.percents, ',')) {
    uint32_t percent = 0;
    if (!absl::SimpleAtoi(absl::StripSuffix(step, "%"), &percent) || percent > 100) {
      return absl::InvalidArgumentError(
          absl::StrCat("percent: got '", step, "', expected an integer from 0 to 100"));
    }
    shift.add_percents(percent);
  }
  shift.set_compare_one_in(static_cast<uint32_t>(flags.compare_one_in));
  if ((shift.percents_size() > 1) == flags.interval.empty()) {
    return absl::InvalidArgumentError(
        flags.interval.empty() ? "a schedule needs --interval, for example --interval 1h"
                               : "--interval needs a schedule, for example 10,25,50,75,100");
  }
  if (flags.interval.empty()) return shift;
  GRAPHDB_ASSIGN_OR_RETURN(const Duration interval, ParsePeriod(flags.interval, "--interval"));
  shift.set_interval_ms(static_cast<uint64_t>(interval.milliseconds()));
  return shift;
}

ExitCode ShiftReads(Invocation& call, const ShiftFlags& flags) {
  const absl::StatusOr<v1::ShiftReads> shift = ShiftOf(flags);
  if (!shift.ok()) return Fail(kUsage, shift.status().message(), call.console());
  v1::MigrateRequest request;
  *request.mutable_shift_reads() = *shift;
  const std::string text =
      absl::StrCat("the write proxies send ", shift->percents(0), "% of the reads to the cluster");
  return Change(call, request, {text, text});
}

void AddShiftReads(CommandSet* set) {
  const auto flags = std::make_shared<ShiftFlags>();
  set->Add(
      {.name = "migrate shift-reads",
       .summary = "Set the share of reads that the write proxies send to the cluster.",
       .details = "A shifted read sees every write that was acknowledged before it began. The\n"
                  "cluster runs a schedule by itself, and stops it when a check fails.",
       .examples = {"migrate shift-reads 10", "migrate shift-reads 10,25,50,75,100 --interval 1h",
                    "migrate shift-reads 0"},
       .options = {{"percent", "0 to 100, or the steps of a schedule separated by commas",
                    &flags->percents, "", true},
                   {"--interval", "Time between the steps, for example 90s or 1h", &flags->interval,
                    "DURATION"},
                   {"--compare-one-in",
                    "Also run one in N shifted reads on the source (at first: 100)",
                    &flags->compare_one_in, "N", false, Option::Range{1, 1e9}}},
       .run = [flags](Invocation& call) { return ShiftReads(call, *flags); }});
}

ExitCode DryRun(Invocation& call, const v1::MigrateRequest& request) {
  const Console& console = call.console();
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  WarnAboutBackup(call, request.has_cutover() ? MigrationStep::kCutover : MigrationStep::kRollback);
  const absl::StatusOr<v1::MigrateResponse> response = CallMigrate(client, request);
  if (!response.ok()) return Report(response.status(), console);
  const v1::MigrationStatus& status = response->status();
  const bool needed = status.cluster_is_primary() != request.has_cutover();
  const bool ready =
      !needed || std::all_of(status.checks().begin(), status.checks().end(),
                             [](const v1::MigrationCheck& check) { return check.passed(); });
  const char* const name = request.has_cutover() ? "cutover" : "rollback";
  if (call.json()) {
    Json json = {{"changed", false}, {"ready", ready}};
    json.update(MigrationJson(status));
    PrintJson(json, console);
  } else if (needed) {
    console.out << SwitchChecksText(status);
    if (ready) console.out << "the " << name << " can begin; nothing was changed\n";
  } else {
    console.out << (request.has_cutover()
                        ? "the cluster is already the primary\n"
                        : "the source is the primary; a rollback would return all reads to it\n");
  }
  if (needed) WarnOfFeedLoss(status, console);
  return ready ? kOk : Fail(kRefused, absl::StrCat("the ", name, " cannot begin yet"), console);
}

void AddSwitch(CommandSet* set, Command command, v1::SwitchPrimary* (v1::MigrateRequest::*action)(),
               Outcome outcome) {
  const auto dry_run = std::make_shared<bool>(false);
  command.examples = {command.name + " --cluster new", command.name + " --dry-run"};
  command.options = {
      {"--dry-run", "Only show the checks; exit with status 1 if one fails", dry_run.get()}};
  command.run = [dry_run, action, outcome = std::move(outcome)](Invocation& call) {
    v1::MigrateRequest request;
    (request.*action)()->set_dry_run(*dry_run);
    return *dry_run ? DryRun(call, request) : Change(call, request, outcome);
  };
  set->Add(std::move(command));
}

void AddSwitches(CommandSet* set) {
  AddSwitch(set,
            {.name = "migrate cutover",
             .summary = "Make the cluster the primary; the source then follows it.",
             .details = "Writes pause while the cluster applies the last changes and the digests\n"
                        "of both sides are compared. If that fails, the source stays the primary.\n"
                        "The cluster completes or cancels the cutover even if this command dies."},
            &v1::MigrateRequest::mutable_cutover,
            {"the cluster is the primary; the source follows it until `migrate finalize`",
             "the cluster is the primary"});
  AddSwitch(set,
            {.name = "migrate rollback",
             .summary = "Return reads and writes to the source, with every acknowledged write.",
             .details = "After a cutover, this is the same switch in the other direction. Before\n"
                        "one, it only returns the reads. The cluster keeps following the source,\n"
                        "so another cutover can follow; `migrate abort` ends the migration."},
            &v1::MigrateRequest::mutable_rollback,
            {"the source is the primary and serves all reads",
             "the source is the primary and serves all reads"});
}

void AddPauseAndResume(CommandSet* set) {
  AddPlain(set,
           {.name = "migrate pause",
            .summary = "Stop copying until `migrate resume`.",
            .details = "The primary serves all reads meanwhile, and keeps its changes within\n"
                       "holds.budget."},
           &v1::MigrateRequest::set_pause,
           {"the migration is paused", "the migration is already paused"});
  AddPlain(set, {.name = "migrate resume", .summary = "Continue a paused migration."},
           &v1::MigrateRequest::set_resume,
           {"the migration continues", "the migration is not paused"});
}

void AddEndings(CommandSet* set) {
  AddPlain(set,
           {.name = "migrate finalize",
            .summary = "End the migration after a cutover. No rollback is possible afterwards.",
            .details = "The source stops following and refuses clients for good."},
           &v1::MigrateRequest::set_finalize,
           {"the migration is finalized", "the migration is already finalized"});
  AddPlain(set,
           {.name = "migrate abort",
            .summary = "End the migration and keep the source as the primary.",
            .details = "After a cutover, run `migrate rollback` first. The cluster's copy is not\n"
                       "served afterwards; a new `migrate start` replaces it."},
           &v1::MigrateRequest::set_abort,
           {"the migration is aborted", "the migration is already aborted"});
}

}  // namespace

void AddMigrateCommands(CommandSet* set) {
  set->Add({.name = "migrate",
            .summary = "Move a running database to this cluster without downtime.",
            .details = "Send these commands to the new cluster. Each may be repeated safely."});
  AddPreflightCommand(set);
  AddStart(set);
  AddMigrateStatusCommand(set);
  AddPauseAndResume(set);
  AddThrottle(set);
  AddMigrateVerifyCommand(set);
  AddPlain(
      set,
      {.name = "migrate repair",
       .summary = "Replace the follower's graph with a new copy of the primary's.",
       .details = "Use it after the migration has stopped or `migrate verify` has found a\n"
                  "difference. No cutover or rollback is possible until the copy is complete."},
      &v1::MigrateRequest::set_repair,
      {"the follower copies the primary anew", "the follower is already copying the primary"});
  AddShiftReads(set);
  AddSwitches(set);
  AddPostflightCommand(set);
  AddEndings(set);
  AddMigrateAuditCommand(set);
}

}  // namespace graphdb::cli
