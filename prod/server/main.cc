// graphdb: the server program. `graphdb --help` lists its commands, and docs/exit-status.md
// its exit statuses.
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/build_commit.h"
#include "core/base/program_version.h"
#include "prod/config/config.h"
#include "prod/config/nearest.h"
#include "prod/demo/demo.h"
#include "prod/env/stderr_event_log.h"
#include "prod/env/stderr_queue.h"
#include "prod/exit/exit_code.h"
#include "prod/install/account.h"
#include "prod/install/install.h"
#include "prod/rpc/library_logs.h"
#include "prod/server/admin_password.h"
#include "prod/server/bus_error.h"
#include "prod/server/damage_note.h"
#include "prod/server/data_folder.h"
#include "prod/server/local_node.h"
#include "prod/server/preflight.h"
#include "prod/server/process_setup.h"
#include "prod/server/rebuild.h"
#include "prod/server/restore_flags.h"
#include "prod/server/server.h"
#include "prod/server/warnings.h"

namespace graphdb::prod {
namespace {

constexpr char kExamples[] = R"(
Examples:
  graphdb demo
  graphdb --data-dir ./graph
  graphdb --check-config --config /etc/graphdb/config.yaml
  graphdb --config /etc/graphdb/config.yaml
  graphdb restore --help

Without --config, the file is /etc/graphdb/config.yaml or, if only that one
exists, /etc/graphdb/milestone2.yaml. docs/config.md describes every key.
With GRAPHDB_ADMIN_PASSWORD or GRAPHDB_ADMIN_PASSWORD_FILE, the node accepts no
anonymous request, and adds the user admin to a database that has no users.
Use graphdb-cli to query and manage a running node.)";

constexpr char kWaysToStart[] = R"(
To start GraphDB, run one of these:
  graphdb demo             a temporary database with a sample graph and a shell
  graphdb --data-dir DIR   a single node on this machine, with its data in DIR
  graphdb --config FILE    a node as a config file describes it
Run 'graphdb --help' for more.
)";

constexpr char kDemoExamples[] = R"(
Examples:
  graphdb demo
  graphdb demo --nodes 3
  graphdb demo --empty --keep ./graph --bolt 7690

On a terminal it opens a shell, in which :demo stops and starts nodes. Otherwise
it serves until SIGTERM, SIGINT or SIGHUP. Without --keep, it leaves no files.)";

constexpr char kRestoreExamples[] = R"(
Examples:
  graphdb restore --snapshot /backup/graph.json --data-dir /var/lib/graphdb/data
  graphdb restore --snapshot /backup/delta.json --data-dir /var/lib/graphdb/data --incremental
  graphdb restore --from s3://b/graph --at 2026-01-02T15:04:05Z --data-dir /var/lib/graphdb/data

Restore on the node that has raft.bootstrap: true, before its first start.)";

constexpr char kInstallExamples[] = R"(
Examples:
  sudo graphdb install
  sudo ./graphdb-linux-amd64 install --prefix /opt/graphdb
  sudo graphdb install --root /mnt/image

The command can be repeated. It never changes a config file and starts no service.)";

constexpr char kLicensesExamples[] = R"(
Example:
  graphdb licenses | less)";

struct Flags {
  std::optional<std::string> config;
  LocalNodeFlags local;
  bool milestone2 = false;
  bool check_config = false;
  bool version = false;
  int start_timeout_s = 0;

  std::string ConfigPath() const {
    if (config.has_value()) return *config;
    return milestone2 ? config::Milestone2ConfigPath() : config::DefaultConfigPath();
  }
};

int Report(const absl::Status& status) {
  if (!status.ok()) std::fprintf(stderr, "graphdb: %s\n", std::string(status.message()).c_str());
  return ExitCodeOf(status);
}

// A machine without a config has no mode yet; a file with other mistakes has one, and the
// migration's first step relies on the answer.
int PrintVersion(const Flags& flags) {
  absl::StatusOr<bool> milestone2 = true;
  if (!flags.local.data_dir.has_value()) milestone2 = config::IsMilestone2File(flags.ConfigPath());
  if (absl::IsNotFound(milestone2.status()) && !flags.config.has_value()) milestone2 = false;
  if (!milestone2.ok()) return Report(milestone2.status());
  std::printf("graphdb v%s (milestone %d)\n", *milestone2 ? kMilestone2Version : kProgramVersion,
              *milestone2 ? 2 : 3);
  std::fflush(stdout);
  std::fputs(BuildCommitLine().c_str(), stderr);
  return kOk;
}

absl::StatusOr<config::Config> LoadConfig(const Flags& flags) {
  if (flags.local.data_dir.has_value()) return LocalNodeConfig(flags.local);
  absl::StatusOr<config::Config> config = config::LoadConfig(flags.ConfigPath());
  if (!config.ok() || !flags.milestone2 || config->milestone2()) return config;
  return absl::FailedPreconditionError(absl::StrCat(
      config->At("raft"), ": this file describes a cluster node, but --milestone2 runs a single ",
      "node; put the config of the single node in ", config::kMilestone2ConfigPath));
}

// Whoever has no config file, and has named none, is probably new to GraphDB.
int ReportConfig(const Flags& flags, const absl::Status& status) {
  const int code = Report(status);
  if (absl::IsNotFound(status) && !flags.config.has_value()) std::fputs(kWaysToStart, stderr);
  return code;
}

int CheckConfig(const Flags& flags) {
  const absl::StatusOr<config::Config> config = LoadConfig(flags);
  if (!config.ok()) return Report(config.status());
  for (const std::string& warning : config->warnings) {
    std::fprintf(stderr, "graphdb: warning: %s\n", warning.c_str());
  }
  const absl::StatusOr<AdminPassword> admin = ReadAdminPassword(*config);
  if (!admin.ok()) return Report(admin.status());
  const absl::StatusOr<TlsMaterial> tls = CheckMachine(*config);
  if (const absl::Status& checked = tls.status(); !checked.ok()) {
    const int code = Report(checked);
    // An address that is not up does not fit this machine now, which is what was asked.
    return absl::IsUnavailable(checked) ? kUsage : code;
  }
  for (const std::string& warning : StartWarnings(*config, *tls, *admin)) {
    std::fprintf(stderr, "graphdb: warning: %s\n", warning.c_str());
  }
  std::fputs(config::Describe(*config).c_str(), stdout);
  return kOk;
}

// For a node that cannot start. Does not return if the node has been replaced.
int ReportStart(const config::Config& config, const absl::Status& status, env::EventLog& log) {
  NoteDamage(config, status);
  RestartIfReplaced(config, status, log);
  const std::string advice = RepairAdvice(config);
  const bool damaged = absl::IsDataLoss(status) ||
                       (DataFolder::Check(config) == status && DataFolder::MayBeSetAside(config));
  if (!damaged || absl::StrContains(status.message(), advice)) return Report(status);
  return Report(absl::Status(status.code(), absl::StrCat(status.message(), "; ", advice)));
}

// Sleeps for a second. Returns false if SIGTERM or SIGINT, which are blocked, arrived first.
bool PauseUnlessStopped() {
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  sigaddset(&stop, SIGINT);
  const timespec pause{.tv_sec = 1, .tv_nsec = 0};
  return sigtimedwait(&stop, nullptr, &pause) < 0;
}

// Repeats the start checks while they fail for a transient reason. Returns the exit status if
// the node is not to start.
std::optional<int> WaitForMachine(const config::Config& config, int timeout_s, env::EventLog& log) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
  bool logged = false;
  do {
    const absl::Status status = CheckStart(config);
    if (status.ok()) return std::nullopt;
    if (!absl::IsUnavailable(status) || std::chrono::steady_clock::now() >= deadline) {
      return ReportStart(config, status, log);
    }
    if (!logged) {
      log.Log(env::LogLevel::kWarning, "server",
              absl::StrCat("cannot start yet, retrying for ", timeout_s, " s: ", status.message()));
    }
    logged = true;
  } while (PauseUnlessStopped());
  return kOk;
}

// A supervisor gives up on a node that keeps stopping, and `node rebuild` could then not reach it.
// Returns false if the process is to end.
bool PauseAfterRepeatedDamage(const config::Config& config, env::EventLog& log) {
  const DamageNote note = ReadDamageNote(config);
  if (!KeepsStopping(note)) return true;
  log.Log(env::LogLevel::kError, "server",
          absl::StrCat("this node has stopped ", note.stops, " times because of damage (",
                       note.message, "); waiting ", kDamagePauseSeconds,
                       " s for `graphdb-cli node rebuild ", config.node_id, "`"));
  for (int second = 0; second < kDamagePauseSeconds; ++second) {
    RestartIfReplaced(config, absl::DataLossError(note.message), log);
    if (!PauseUnlessStopped()) return false;
  }
  return true;
}

int RunServer(const Flags& flags) {
  BlockStopSignals();
  DisableDeadlockDetection();
  RaiseFileLimit();
  const absl::StatusOr<config::Config> config = LoadConfig(flags);
  if (!config.ok()) return ReportConfig(flags, config.status());
  LogBusErrors(config->node_id);
  StartStderrQueue(config->node_id);
  const absl::StatusOr<AdminPassword> admin = ReadAdminPassword(*config);
  if (!admin.ok()) return Report(admin.status());
  // For as long as the process: the libraries' threads outlive the server.
  static StderrEventLog libraries(config->node_id, env::LogLevel::kWarning);
  SendLibraryLogs(&libraries);
  if (const absl::Status moved = SetAsideIfReplaced(*config, libraries); !moved.ok())
    return Report(moved);
  if (!PauseAfterRepeatedDamage(*config, libraries)) return kOk;
  if (const auto code = WaitForMachine(*config, flags.start_timeout_s, libraries)) return *code;
  absl::StatusOr<std::unique_ptr<Server>> server = Server::Start(*config, *admin);
  if (!server.ok()) return ReportStart(*config, server.status(), libraries);
  (*server)->Run();
  return kOk;
}

// When root restores into the service user's folder, the new files go to that user.
int Restore(const RestoreOptions& options) {
  RaiseFileLimit();
  const std::optional<install::Owner> owner =
      geteuid() == 0 ? install::UnprivilegedOwnerOf(options.data_dir) : std::nullopt;
  const int code = RunRestoreCommand(options);
  // After a usage error the folder may be the wrong one, so it stays as it is.
  if (!owner.has_value() || code == kUsage) return code;
  std::error_code error;
  if (!std::filesystem::exists(options.data_dir + "/" + kMarkerName, error)) return code;
  const int handed_over = Report(install::HandOver(options.data_dir, *owner));
  return code != kOk ? code : handed_over;
}

int PrintLicenses() {
  const absl::StatusOr<std::string> text = install::BundledLicenses();
  if (!text.ok()) return Report(text.status());
  if (std::cout << *text << std::flush) return kOk;
  return Report(absl::InternalError("cannot write to standard output; the output is incomplete"));
}

// Names the command or flag that is closest to the first argument that was not recognised.
std::string Suggestion(const CLI::App& app, const CLI::App& command) {
  const std::vector<std::string> unknown = app.remaining(true);
  if (unknown.empty()) return "";
  const std::string word = unknown.front().substr(0, unknown.front().find('='));
  std::vector<std::string> known;
  for (const CLI::App* subcommand : command.get_subcommands({})) {
    known.push_back(subcommand->get_name());
  }
  for (const CLI::Option* option : command.get_options()) known.push_back(option->get_name());
  const bool is_flag = absl::StartsWith(word, "-");
  std::optional<std::string> nearest = config::Nearest(word, known);
  if (!nearest.has_value() && !is_flag) nearest = config::Nearest("--" + word, known);
  if (nearest.has_value()) return absl::StrCat("Did you mean '", *nearest, "'?\n");
  if (is_flag || &command != &app) return "";
  if (absl::EndsWith(word, ".yaml") || absl::EndsWith(word, ".yml")) {
    return "To name a config file, use --config FILE.\n";
  }
  return "Commands for a running node belong to graphdb-cli.\n";
}

std::string UsageError(const CLI::App* app, const CLI::Error& error) {
  const std::vector<CLI::App*> chosen = app->get_subcommands();
  const CLI::App& command = chosen.empty() ? *app : *chosen.front();
  return absl::StrCat("graphdb: ", absl::Utf8SafeCHexEscape(error.what()), "\n",
                      Suggestion(*app, command), "Run 'graphdb ",
                      chosen.empty() ? "" : command.get_name() + " ", "--help' for usage.\n");
}

void AddServerFlags(CLI::App& app, Flags* flags) {
  CLI::Option* const file =
      app.add_option("--config", flags->config, "Config file to read")->type_name("FILE");
  CLI::Option* const folder = app.add_option("--data-dir", flags->local.data_dir,
                                             "Run a single node on loopback, without a config file")
                                  ->type_name("DIR")
                                  ->excludes(file);
  app.add_option("--bolt", flags->local.bolt,
                 "Address for drivers and the console (default: 127.0.0.1:7687)")
      ->type_name("ADDRESS")
      ->needs(folder);
  app.add_option("--grpc", flags->local.grpc, "Address for graphdb-cli (default: 127.0.0.1:9000)")
      ->type_name("ADDRESS")
      ->needs(folder);
  app.add_flag("--milestone2", flags->milestone2,
               "Prefer /etc/graphdb/milestone2.yaml, and refuse a cluster config");
  app.add_option("--start-timeout", flags->start_timeout_s,
                 "Seconds to wait for an address, a host name or disk space (default: 0)")
      ->check(CLI::Range(0, 86400).description(""))
      ->type_name("N");
  app.add_flag("--check-config", flags->check_config,
               "Check the config file, certificates and folders, then exit");
  app.add_flag("--version", flags->version, "Print the version and the configured mode, then exit");
}

CLI::App* AddDemoCommand(CLI::App& app, demo::Options* options) {
  CLI::App* const command = app.add_subcommand(
      "demo", "Try GraphDB: run a temporary database with a sample graph, and open a shell.");
  command->footer(kDemoExamples);
  command
      ->add_option("--bolt", options->bolt,
                   "Port or HOST:PORT for drivers and the console (default: 7687)")
      ->type_name("ADDRESS");
  command->add_flag("--empty", options->empty, "Do not load the sample graph");
  command->add_option("--keep", options->keep, "Keep the data in DIR, or reopen the demo in DIR")
      ->type_name("DIR");
  command
      ->add_option("--nodes", options->nodes,
                   absl::StrCat("Number of nodes, 1 to ", demo::kNodesMax, " (default: 1)"))
      ->check(CLI::Range(1, demo::kNodesMax).description(""))
      ->type_name("N");
  return command;
}

int RunDemo(const CLI::App& app, const demo::Options& options) {
  for (const CLI::Option* const option : app.get_options()) {
    if (option->count() == 0) continue;
    return Report(absl::InvalidArgumentError(absl::StrCat(
        option->get_name(), " does not apply to the demo; see 'graphdb demo --help'")));
  }
  DisableDeadlockDetection();
  return Report(demo::Run(options));
}

CLI::App* AddInstallCommand(CLI::App& app, install::InstallOptions* options) {
  CLI::App* const command = app.add_subcommand(
      "install", "Install the programs, the service user, the folders and the systemd units.");
  command->footer(kInstallExamples);
  command->add_option("--root", options->root, "Install into the system whose root folder is DIR")
      ->type_name("DIR");
  command
      ->add_option("--prefix", options->prefix, "Put the programs in DIR/bin (default: /usr/local)")
      ->type_name("DIR");
  return command;
}

int Main(int argc, char** argv) {
  CLI::App app("GraphDB server. Without a subcommand, it runs a node until SIGTERM or SIGINT.",
               "graphdb");
  app.failure_message(UsageError);
  app.require_subcommand(0, 1);
  Flags flags;
  AddServerFlags(app, &flags);
  demo::Options demo;
  const CLI::App* const trying = AddDemoCommand(app, &demo);
  RestoreOptions restore;
  const CLI::App* const restoring = AddRestoreCommand(app, &restore)->footer(kRestoreExamples);
  install::InstallOptions install;
  const CLI::App* const installing = AddInstallCommand(app, &install);
  const CLI::App* const licenses =
      app.add_subcommand("licenses", "Print the licences of GraphDB and its bundled libraries.")
          ->footer(kLicensesExamples);
  app.footer(kExamples);  // Set last, because a subcommand inherits the footer when it is added.
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? kOk : kUsage;
  }
  if (!restore.backup.config_file.has_value()) restore.backup.config_file = flags.config;
  if (trying->parsed()) return RunDemo(app, demo);
  if (restoring->parsed()) return Restore(restore);
  if (installing->parsed()) return Report(install::Install(install, std::cout));
  if (licenses->parsed()) return PrintLicenses();
  if (flags.version) return PrintVersion(flags);
  if (flags.check_config) return CheckConfig(flags);
  return RunServer(flags);
}

}  // namespace
}  // namespace graphdb::prod

// jemalloc's options. With an arena for each thread, the memory that one statement has freed could
// not be used by the next one on another worker, and the node would outgrow its budget. For the
// same reason, freed pages return to the system soon, and those of large blocks at once. Huge pages
// make lookups in the caches faster, and cost up to a few dozen MiB.
const char* malloc_conf = "narenas:1,dirty_decay_ms:1000,oversize_threshold:4194304,thp:always";

int main(int argc, char** argv) {
  // Started from the single file, the process would be named after a memory file.
  prctl(PR_SET_NAME, "graphdb");
  const int code = graphdb::prod::Main(argc, argv);
  std::fflush(nullptr);
  graphdb::prod::FlushStderr();
  // Without static destructors: gRPC's threads and the signal thread still run.
  _exit(code);
}
