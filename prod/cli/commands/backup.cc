#include "prod/cli/commands/backup.h"

#include <chrono>
#include <memory>
#include <string_view>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/cluster/backup/inventory.h"
#include "nlohmann/json.hpp"
#include "prod/backup/targets.h"
#include "prod/cli/commands/backup_report.h"
#include "prod/cli/invocation.h"
#include "prod/cli/period.h"
#include "prod/terminal/progress.h"

namespace graphdb::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kPollBackupEvery = std::chrono::milliseconds(100);
constexpr auto kReportEvery = std::chrono::seconds(15);
// No argument can contain a zero byte, so this differs from an empty one.
constexpr std::string_view kAbsent("\0", 1);

struct BackupFlags {
  std::string to;
  std::string full_every{kAbsent};
  std::string keep{kAbsent};
  std::string flush_every{kAbsent};
  bool wait_current = false;
  bool wait = false;
  std::string history;
  bool yes = false;
  std::string from{kAbsent};
  std::string key_file;
};

ExitCode PrintBackup(const Invocation& call, const v1::BackupStatus& status) {
  if (call.json()) {
    PrintJson(BackupJson(status), call.console());
  } else {
    call.console().out << BackupText(status);
  }
  return kOk;
}

ExitCode AskAndPrint(Invocation& call, const v1::AdminRequest& request) {
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response);
  return code == kOk ? PrintBackup(call, response.backup()) : code;
}

absl::StatusOr<v1::StartBackup> SettingsOf(const BackupFlags& flags) {
  if (FirstInvalidUtf8(flags.to)) return absl::InvalidArgumentError("--to: it is not valid UTF-8");
  if (!flags.to.starts_with("file:") && backup::ShownUrl(flags.to) != flags.to) {
    return absl::InvalidArgumentError(
        "--to: the URL cannot have credentials or options; set them under backup.s3 in the config "
        "of each node");
  }
  const auto period = [](const char* flag, const std::string& text) -> absl::StatusOr<uint64_t> {
    return text == kAbsent ? 0 : ParsePeriod(flag, text);
  };
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t full_ms, period("--full-every", flags.full_every));
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t keep_ms, period("--keep", flags.keep));
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t flush_ms, period("--flush-every", flags.flush_every));
  v1::StartBackup settings;
  settings.set_url(flags.to);
  settings.set_full_every_ms(full_ms);
  settings.set_keep_ms(keep_ms);
  settings.set_flush_every_ms(flush_ms);
  return settings;
}

ExitCode Start(Invocation& call, const BackupFlags& flags) {
  const absl::StatusOr<v1::StartBackup> settings = SettingsOf(flags);
  if (!settings.ok()) return Fail(kUsage, settings.status().message(), call.console());
  v1::AdminRequest request;
  *request.mutable_backup()->mutable_start() = *settings;
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  v1::BackupStatus& status = *response.mutable_backup();
  for (const std::string& warning : status.warnings())
    PrintError("warning: " + warning, call.console());
  if (!call.json()) status.clear_warnings();
  return PrintBackup(call, status);
}

ExitCode Stop(Invocation& call, const BackupFlags& /*flags*/) {
  v1::AdminRequest request;
  request.mutable_backup()->set_stop(true);
  return AskAndPrint(call, request);
}

// Waits until every write so far can be restored, and a full snapshot from `full_from` on.
ExitCode AwaitBackup(Invocation& call, uint64_t full_from) {
  v1::AdminRequest request;
  request.mutable_backup()->set_status(true);
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  const Console& console = call.console();
  const Clock::time_point begun = Clock::now();
  Clock::time_point reported = begun;
  for (uint64_t present = 0;; std::this_thread::sleep_for(kPollBackupEvery)) {
    const absl::StatusOr<v1::AdminResponse> answer = client->Admin(request);
    if (!answer.ok()) return Report(answer.status(), console);
    const v1::BackupStatus& status = answer->backup();
    if (present == 0) present = status.present();
    const uint64_t full_at = status.last_full().timestamp();
    if (status.newest().timestamp() >= present && full_at >= full_from)
      return PrintBackup(call, status);
    if (!status.running())
      return Fail(kRefused, "no backup is running; see `graphdb-cli backup start`", console);
    const std::optional<int64_t> limit = call.flags().timeout_s;
    if (limit.has_value() && Clock::now() - begun >= std::chrono::seconds(*limit)) {
      PrintError(absl::StrCat(full_at < full_from ? "the full snapshot is not complete"
                                                  : "the backup is not current",
                              " after ", *limit, " s"),
                 console);
      console.err << BackupText(status);
      return kUnavailable;
    }
    if (Clock::now() - reported < kReportEvery) continue;
    reported = Clock::now();
    const std::string& why = status.problem().empty() ? status.waiting() : status.problem();
    PrintError("waiting for the backup" + (why.empty() ? "" : ": " + why), console);
  }
}

ExitCode Status(Invocation& call, const BackupFlags& flags) {
  if (flags.wait_current) return AwaitBackup(call, 0);
  v1::AdminRequest request;
  request.mutable_backup()->set_status(true);
  return AskAndPrint(call, request);
}

ExitCode TakeFullNow(Invocation& call, const BackupFlags& flags) {
  v1::AdminRequest request;
  request.mutable_backup()->set_now(true);
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  return flags.wait ? AwaitBackup(call, response.backup().full_wanted())
                    : PrintBackup(call, response.backup());
}

ExitCode ForgetHistory(Invocation& call, const BackupFlags& flags) {
  const Console& console = call.console();
  if (!cluster::backup::IsHistoryId(flags.history)) {
    return Fail(kUsage,
                absl::StrCat("--history: got '", flags.history,
                             "', expected 32 hexadecimal digits from `backup list`"),
                console);
  }
  v1::AdminRequest request;
  request.mutable_backup()->mutable_forget()->set_history(flags.history);
  request.mutable_backup()->mutable_forget()->set_confirmed(flags.yes);
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response, {.long_running = true});
  if (code != kOk) return code;
  const v1::BackupInventory& found = response.backup_inventory();
  if (call.json()) {
    nlohmann::ordered_json json = InventoryJson(found);
    json["removed"] = flags.yes;
    PrintJson(json, console);
  } else if (found.pieces() == 0) {
    console.out << "the target has no piece of that history\n";
  } else {
    console.out << InventoryText(found, false)
                << (flags.yes ? "removed these pieces\n"
                              : "nothing was changed; add --yes to remove these pieces for good\n");
  }
  return kOk;
}

void Show(const v1::BackupInventory& inventory, terminal::Progress* progress) {
  if (inventory.pieces() == 0 || inventory.pieces_verified() == 0) return;
  progress->Update(inventory.pieces_verified(), static_cast<double>(inventory.pieces_verified()) /
                                                    static_cast<double>(inventory.pieces()));
}

absl::StatusOr<v1::BackupInventory> InspectTarget(const Invocation& call, const BackupFlags& flags,
                                                  bool verify) {
  GRAPHDB_ASSIGN_OR_RETURN(config::BackupConfig settings,
                           backup::OfflineSettings(call.flags().config, flags.key_file));
  backup::Targets targets(std::move(settings), nullptr);
  GRAPHDB_ASSIGN_OR_RETURN(const auto store, targets.Open(flags.from));
  terminal::Progress progress("Verifying", "pieces");
  cluster::backup::InventoryOptions options;
  options.verify = verify;
  options.on_progress = [&progress](const v1::BackupInventory& inventory) {
    Show(inventory, &progress);
    return cluster::backup::Finished(absl::OkStatus());
  };
  options.retry = cluster::backup::BlockingRetry(
      [](Duration pause) {
        std::this_thread::sleep_for(std::chrono::milliseconds(pause.milliseconds()));
      },
      [&call](const std::string& note) { PrintError(note, call.console()); });
  return env::RunBlocking(cluster::backup::TakeInventory(*store, std::move(options)),
                          [&targets] { targets.Pump(); });
}

absl::StatusOr<v1::BackupInventory> InspectThroughNode(client::Client& client, bool verify) {
  v1::AdminRequest request;
  request.mutable_backup()->set_list(true);
  if (verify) request.mutable_backup()->set_verify(true);
  terminal::Progress progress("Verifying", "pieces");
  v1::BackupInventory inventory;
  GRAPHDB_RETURN_IF_ERROR(client.AdminStream(request, [&](const v1::AdminResponse& response) {
    inventory = response.backup_inventory();
    Show(inventory, &progress);
    return true;
  }));
  return inventory;
}

ExitCode Inspect(Invocation& call, const BackupFlags& flags, bool verify) {
  const Console& console = call.console();
  absl::StatusOr<v1::BackupInventory> inventory;
  if (flags.from != kAbsent) {
    inventory = InspectTarget(call, flags, verify);
    if (!inventory.ok()) {
      // An outage of a server is no finding about the backup. A folder that is not there is one.
      const bool outage =
          absl::IsUnavailable(inventory.status()) && !flags.from.starts_with("file:");
      return Fail(outage ? kUnavailable : prod::ExitCodeOf(inventory.status()),
                  absl::StrCat(backup::ShownUrl(flags.from), ": ", inventory.status().message()),
                  console);
    }
  } else {
    if (!flags.key_file.empty()) return Fail(kUsage, "--backup-key-file needs --from", console);
    client::Client* const client = call.Connect({.long_running = true});
    if (client == nullptr) return kUsage;
    inventory = InspectThroughNode(*client, verify);
    if (!inventory.ok()) return Report(inventory.status(), console);
  }
  if (call.json()) {
    PrintJson(InventoryJson(*inventory), console);
  } else {
    console.out << InventoryText(*inventory, verify);
  }
  return verify && (inventory->problem_count() > 0 || inventory->ranges().empty()) ? kRefused : kOk;
}

}  // namespace

void AddBackupCommands(CommandSet* set) {
  const auto flags = std::make_shared<BackupFlags>();
  const auto with = [flags](auto run, auto... more) {
    return [=](Invocation& call) { return run(call, *flags, more...); };
  };
  const std::vector<Option> target = {
      {"--from", "Read this target directly, without a node", &flags->from, "URL"},
      {"--backup-key-file", "With --from: the keys of an encrypted backup", &flags->key_file,
       "FILE"}};
  set->AddGroup("backup", "Back up the database continuously to a folder or an S3 bucket.");
  set->Add({.name = "backup start",
            .summary = "Start the continuous backup, or change its schedule.",
            .details =
                "The cluster writes full snapshots and its change log, and continues after any\n"
                "crash. Every node must reach the target, so a folder has to be shared.",
            .examples = {"backup start --to s3://bucket/graph",
                         "backup start --to file:///mnt/backup/graph --full-every 12h --keep 30d"},
            .options = {{"--to", "file:///PATH or s3://BUCKET/PREFIX", &flags->to, "URL",
                         /*required=*/true},
                        {"--full-every", "Time between full snapshots (default: 1d)",
                         &flags->full_every, "PERIOD"},
                        {"--keep", "How long each moment stays restorable (default: 7d)",
                         &flags->keep, "PERIOD"},
                        {"--flush-every", "Time between pieces of the log (default: 5s)",
                         &flags->flush_every, "PERIOD"}},
            .run = with(Start)});
  set->Add({.name = "backup status",
            .summary = "Show the period that can be restored, and any problem.",
            .examples = {"backup status", "backup status --wait-current --timeout 60"},
            .options = {{"--wait-current", "Wait until every write so far can be restored",
                         &flags->wait_current}},
            .run = with(Status)});
  set->Add({.name = "backup now",
            .summary = "Take a full snapshot now, in addition to the schedule.",
            .examples = {"backup now", "backup now --wait --timeout 3600"},
            .options = {{"--wait", "Wait until the snapshot can be restored", &flags->wait}},
            .run = with(TakeFullNow)});
  set->Add({.name = "backup list",
            .summary = "List the periods that can be restored, and the full snapshots.",
            .examples = {"backup list", "backup list --from s3://bucket/graph"},
            .options = target,
            .run = with(Inspect, false)});
  set->Add({.name = "backup verify",
            .summary = "Read every piece, and name those that are missing, damaged or foreign.",
            .details = "The exit status is 1 if there is a problem, or nothing to restore.",
            .examples = {"backup verify", "backup verify --from file:///mnt/backup/graph"},
            .options = target,
            .run = with(Inspect, true)});
  set->Add({.name = "backup stop",
            .summary = "Stop the backup, and leave the target as it is.",
            .details = "Run `backup status --wait-current` first to include the latest writes.",
            .examples = {"backup stop"},
            .run = with(Stop)});
  set->Add({.name = "backup forget",
            .summary = "Remove the history from before a restore from the target.",
            .details = "Without --yes, it only shows what would be removed. The database's own\n"
                       "backup must be running and restorable.",
            .examples = {"backup forget --history 6f1c2a9e0b7d4c3f8a5e1d2c3b4a5968 --yes"},
            .options = {{"--history", "The history, as `backup list` shows it", &flags->history,
                         "ID", /*required=*/true},
                        {"--yes", "Remove its pieces for good", &flags->yes}},
            .run = with(ForgetHistory)});
}

}  // namespace graphdb::cli
